#!/usr/bin/env bash
# Shows transactions, and aborts those that hang.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" transactions "$@"
