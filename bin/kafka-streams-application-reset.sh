#!/usr/bin/env bash
# Resets the offsets of a Kafka Streams application, and deletes its internal topics.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" streams-application-reset "$@"
