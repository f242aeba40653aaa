#!/usr/bin/env bash
# Runs what Apache Kafka has under the name of a Java class, for scripts that say kafka.tools.GetOffsetShell and the like.
self=${BASH_SOURCE[0]}
if [[ -L $self || $self != */* ]]; then self=$(readlink -f "$self"); fi
. "${self%/*}/barnabas" run-class "$@"
