#!/usr/bin/env bash
# Prints the records of a topic as a member of a share group.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" console-share-consumer "$@"
