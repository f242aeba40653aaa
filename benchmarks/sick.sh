#!/usr/bin/env bash
# Measures what ordinary clients lose and how long they wait while one of three nodes is in trouble. Prints the table of
# benchmarks/details.md, in about five minutes for each broker. Needs 64-bit Linux with user namespaces, iproute2, a C
# compiler and Debian's python3-confluent-kafka. All traffic stays in network namespaces of its own.
#
# Usage: benchmarks/sick.sh [--judge] [BROKER...]     measures (default: Apache Kafka 4.4 and this build)
#        benchmarks/sick.sh [--judge] --from FILE     prints the table of cells that were measured earlier
# A broker is "apache", or an executable of Barnabas as PATH or NAME=PATH. With --judge, the exit code is 1 if the last
# broker is worse than another one (sick/judge.py has the rules).
#
# TROUBLES     some of "restart kill pause freeze stalls slow-disk hung-disk cut catch-up"
# DURATION     seconds of a kill, a freeze, the stalls, a sick disk and a cut (15)
# PAUSE        seconds of the pause (4)
# STALL_EVERY  seconds from one stall of a second to the next (5)
# BACKLOG      MB that the node has to catch up with (300), at LINK MB/s (50)
# WARM_UP      seconds of load before the trouble (3); JVM_WARM_UP is that for a new cluster of Apache Kafka (10)
# LIMIT        the most seconds for the replicas to return after the trouble, and then for the clients' last waits (30)
# RATE         records a second of each plain producer (15); BUSY_RATE is that of the one without idempotence (600),
#              and RESTART_RATE replaces that in a restart (8000)
# SICK         "controller" to trouble the active controller instead of another node
# LIBRDKAFKA   settings of its clients, as "key=value key=value"
# CELLS        the file to which each cell is appended as a line of JSON; a later cell replaces an earlier one
# LOGS         a directory that keeps what nodes and clients have printed
# CLIENT_LOAD  a finished executable of Barnabas.ClientLoad; with that and the brokers, nothing is built
set -euo pipefail
python=(/usr/bin/python3 -B) # Debian's packages belong to Debian's interpreter.
judge=()
if [ "${1:-}" = --judge ]; then
    judge=(--judge)
    shift
fi
if [ "${1:-}" = --from ]; then exec "${python[@]}" "$(dirname "$0")/sick/report.py" "${judge[@]}" "${2:?--from needs a file}"; fi

. "$(dirname "$0")/namespaces.sh"
measure_in_namespaces benchmarks/sick/measure.py "$@"
"${python[@]}" benchmarks/sick/report.py "${judge[@]}" "$cells"
