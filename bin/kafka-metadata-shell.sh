#!/usr/bin/env bash
# Browses a snapshot of a cluster's metadata like a file system.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" metadata-shell "$@"
