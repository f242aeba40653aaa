#!/usr/bin/env bash
# Measures a steady stream on an empty node, and on one with 10,000 partitions that does its routine work. Prints the table of benchmarks/details.md. Linux only.
# Usage: benchmarks/lived-in.sh [BROKER...]     each is "apache" or an executable of Barnabas (default: Apache Kafka and this build)
# DURATION is the seconds of each measurement (180), WARM_UP those of the stream before it (30), NODES which to measure ("empty lived-in"),
# GROUP_COUNT and PRODUCER_IDS the size of the state (5000 and 200000), and PORT the first of three ports (24700).
# DATA is a directory in which the filled nodes are kept for later runs. Their producer ids expire after a day.
# PAUSES is a file to which Barnabas's collections are appended.
set -euo pipefail
export LC_ALL=C
kinds=()
for kind; do kinds+=("$([ "$kind" = apache ] && echo apache || realpath -s "$kind")"); done
data=${DATA:+$(realpath -m "$DATA")}
pauses=$(realpath -m "${PAUSES:-/dev/null}")
cd "$(dirname "$0")/.."
. benchmarks/brokers.sh
build Barnabas.LoadGenerator
[ ${#kinds[@]} -gt 0 ] || kinds=(apache "$barnabas")
[[ " ${kinds[*]} " != *" apache "* ]] || find_apache_kafka

port=${PORT:-24700}
http=$((port + 2))
groups=${GROUP_COUNT:-5000}
producers=${PRODUCER_IDS:-200000}
generator=$PWD/artifacts/bin/Barnabas.LoadGenerator/release/barnabas-load
require_free $http

# start KIND DIRECTORY: both kinds of broker write their collections to $work/collections.
start() {
    configure node 1 "$port" "1@127.0.0.1:$((port + 1))" "log.dirs=$2" "barnabas.http.listener=127.0.0.1:$http" log.retention.check.interval.ms=30000
    [ -d "$2" ] || format node "$1"
    rm -f "$work/collections"
    JAVA_TOOL_OPTIONS="-Xlog:gc:file=$work/collections:timemillis" DOTNET_STARTUP_HOOKS=$generator.dll COLLECTIONS=$work/collections launch node "$1"
    wait_until_listening node "$port"
}

stop() {
    kill -TERM "${pid[node]}"
    wait "${pid[node]}" || true
    unset "pid[node]"
}

# The filling ends with a restart, so that every run begins with the same heap.
fill() { # kind directory
    [ ! -f "$2.filled" ] || return 0
    rm -rf "$2"
    start "$1" "$2"
    python3 -B benchmarks/lived-in.py fill "$port" "$groups" "$producers"
    stop
    touch "$2.filled"
}

# The other clients have the lowest priority, because real ones run on other machines.
start_client() {
    nice -n 19 python3 -B benchmarks/lived-in.py "$@" &
    pid[$1]=$!
}

measure() { # kind node
    local directory=$work/empty seconds=${DURATION:-180} clients=() client
    rm -rf "$directory" "$work/figures"
    if [ "$2" = lived-in ]; then
        directory=${data:-$work}/$([ "$1" = apache ] && echo apache || echo barnabas)-$groups-$producers
        fill "$1" "$directory"
    fi
    start "$1" "$directory"
    if [ "$2" = lived-in ]; then
        python3 -B benchmarks/lived-in.py wait "$port"
        start_client traffic "$port" "$groups"
        start_client metadata "$port"
        clients=(traffic metadata)
        if [ "$1" != apache ]; then
            start_client scrapes $http
            start_client console $http
            clients+=(scrapes console)
        fi
    fi
    DOTNET_TieredCompilation=0 "$generator" --bootstrap-server "127.0.0.1:$port" --pid "${pid[node]}" --scenario e2e-2k --rounds 1 \
        --warm-up "${WARM_UP:-30}" --seconds "$seconds" --output "$work/figures" >"$work/load.log" 2>&1 || fail "$(head -n 20 "$work/load.log")"
    python3 -B benchmarks/lived-in.py row "$1" "$2" "$work/figures" "$work/collections" "$seconds"
    for client in "${clients[@]}"; do kill -0 "${pid[$client]}" || fail "The client '$client' has failed."; done
    kill_nodes "${clients[@]}"
    [ "$1" = apache ] || cat "$work/collections" >>"$pauses"
    stop
}

echo "| broker | node | p99 | p99.9 | slowest | collector's pauses | longest | in all | allocation | CPU | memory |"
echo "|---|---|---|---|---|---|---|---|---|---|---|"
for kind in "${kinds[@]}"; do
    for node in ${NODES:-empty lived-in}; do measure "$kind" "$node"; done
done
