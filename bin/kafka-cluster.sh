#!/usr/bin/env bash
# Shows the cluster's id and its brokers, and unregisters brokers.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" cluster "$@"
