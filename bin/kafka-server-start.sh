#!/usr/bin/env bash
# Starts a broker; with -daemon, in the background.
if [ $# -lt 1 ] || [ "$1" = --help ]; then
    echo "usage: $0 [-daemon] server.properties [--override key=value]..." >&2
    exit 1
fi

self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" server start "$@"
