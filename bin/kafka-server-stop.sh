#!/usr/bin/env bash
# Asks this user's brokers to stop: all of them, or those of a properties file, --node-id or --process-role. Like Apache Kafka's script, it does not wait.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" server stop --no-wait --signal "${SIGNAL:-TERM}" "$@"
