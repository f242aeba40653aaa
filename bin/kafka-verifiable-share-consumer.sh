#!/usr/bin/env bash
# Reads records in a share group, and prints every event as a line of JSON.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" verifiable-share-consumer "$@"
