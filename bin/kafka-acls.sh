#!/usr/bin/env bash
# Shows and changes who may do what.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" acls "$@"
