#!/usr/bin/env bash
# Lists, describes and deletes share groups, and resets their start offsets.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" share-groups "$@"
