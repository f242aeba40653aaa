#!/usr/bin/env bash
# Lists, adds and removes ACLs.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" acls "$@"
