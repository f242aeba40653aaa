#!/usr/bin/env bash
# Shows the start and end offsets of partitions, or the offset for a timestamp.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" get-offsets "$@"
