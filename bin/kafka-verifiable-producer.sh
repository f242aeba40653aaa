#!/usr/bin/env bash
# Sends increasing numbers, and prints the outcome of each.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" verifiable-producer "$@"
