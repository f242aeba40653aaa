#!/usr/bin/env bash
# Asks this user's ZooKeeper servers to stop: all of them, or the one of a properties file. Like Apache Kafka's script, it does not wait.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" zookeeper stop --no-wait --signal "${SIGNAL:-TERM}" "$@"
