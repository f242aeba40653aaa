#!/usr/bin/env bash
# Shows and changes feature levels.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" features "$@"
