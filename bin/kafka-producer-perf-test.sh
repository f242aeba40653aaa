#!/usr/bin/env bash
# Measures how fast records can be sent, and how long each takes to be acknowledged.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" producer-perf-test "$@"
