#!/usr/bin/env bash
# Shows the API versions that brokers support.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" broker-api-versions "$@"
