#!/usr/bin/env bash
# Measures three nodes with many partitions, most of them quiet, and prints the table of benchmarks/details.md. Linux only.
# Usage: benchmarks/service.sh [PARTITIONS:BUSY...]     (30:30 300:300 3000:30 3000:300)
# BROKER is "apache" or another build's executable, to measure that instead. RATE is the records a second (2000), WARM_UP the seconds before the idle and the
# busy cluster are measured (40), DURATION the seconds of each measurement (20), and PORT the first of six ports (24900).
set -euo pipefail
kind=${BROKER:-}
[[ -z $kind || $kind == apache ]] || kind=$(realpath -s "$kind")
cd "$(dirname "$0")/.."
. benchmarks/brokers.sh
[ $# -gt 0 ] || set -- 30:30 300:300 3000:30 3000:300
for size in "$@"; do [[ $size =~ ^[0-9]+:[0-9]+$ ]] || fail "$size is not PARTITIONS:BUSY, such as 3000:300."; done
[ "$kind" != apache ] || find_apache_kafka
build Barnabas.ClientLoad
: "${kind:=$barnabas}"

port=${PORT:-24900}
port_of() { echo $((port + 2 * ($1 - 1))); }
voters=1@127.0.0.1:$((port + 1)),2@127.0.0.1:$((port + 3)),3@127.0.0.1:$((port + 5))

echo "| partitions | busy | CPU | p50 | p99 | idle CPU | memory |"
echo "|---|---|---|---|---|---|---|"
for size in "$@"; do
    for id in 1 2 3; do
        rm -rf "${work:?}/$id"
        configure $id $id "$(port_of $id)" "$voters" offsets.topic.replication.factor=3 group.initial.rebalance.delay.ms=0
        format $id "$kind"
    done
    for id in 1 2 3; do launch $id "$kind"; done
    for id in 1 2 3; do wait_until_listening $id "$(port_of $id)"; done

    # Without tiering the load's own code is optimized from the first call, so its compiler does not compete with the nodes.
    DOTNET_TieredCompilation=0 artifacts/bin/Barnabas.ClientLoad/release/barnabas-client-load service --bootstrap-server "127.0.0.1:$port" --pid "${pid[@]}" \
        --partitions "${size%:*}" --busy "${size#*:}" --rate "${RATE:-2000}" --warm-up-seconds "${WARM_UP:-40}" --seconds "${DURATION:-20}"
    kill_nodes 1 2 3
done
