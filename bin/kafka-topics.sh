#!/usr/bin/env bash
# Creates, lists, describes, alters and deletes topics.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" topics "$@"
