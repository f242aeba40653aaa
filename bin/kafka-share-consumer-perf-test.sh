#!/usr/bin/env bash
# Measures how fast a share group can read and accept records.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" share-consumer-perf-test "$@"
