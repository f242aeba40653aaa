#!/usr/bin/env bash
# Formats the log directories of a node, and shows what they are formatted for.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" storage "$@"
