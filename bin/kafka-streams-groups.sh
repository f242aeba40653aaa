#!/usr/bin/env bash
# Lists, describes and deletes Streams groups, and resets their offsets.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" streams-groups "$@"
