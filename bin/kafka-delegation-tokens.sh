#!/usr/bin/env bash
# Creates, renews, expires and shows delegation tokens.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" delegation-tokens "$@"
