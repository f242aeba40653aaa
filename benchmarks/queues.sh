#!/usr/bin/env bash
# Measures share groups on one node of Barnabas and one of Apache Kafka 4.4, in alternating rounds. See benchmarks/details.md.
# Usage: benchmarks/queues.sh [groups | backlog] [OPTION...]
#   Without either: broker CPU per settled record and p99 latency, with 1, 16 and 100 consumers of one partition.
#   With "groups": the same and the brokers' memory, with 1,000 share groups.
#   With "backlog": the highest rate, without failures and while every thousandth job always fails.
# The options are those of compare.sh, such as --rounds, --seconds, --warm-up and --peer. The cluster must have one node.
set -euo pipefail

loads=(--scenarios queue-1,queue-16,queue-100 --warm-up 30)
case ${1:-} in
    -h | --help) exec sed -n '/^# Usage/,/^set /s/^# //p' "$0" ;;
    groups) loads=(--scenarios groups-1k --warm-up 15 --seconds 10 --rounds 2) && shift ;;
    backlog) loads=(--scenarios backlog,backlog-bad) && shift ;;
esac
APACHE_RELEASE=${APACHE_RELEASE:-4.4} exec "$(dirname "$0")/compare.sh" "${loads[@]}" "$@"
