#!/usr/bin/env bash
# Chooses which clients push which of their metrics to the brokers.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" client-metrics "$@"
