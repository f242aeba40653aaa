#!/usr/bin/env bash
# Measures Barnabas and Apache Kafka 4.3 in alternating rounds, and prints the medians as the Markdown tables of benchmarks/README.md. Linux only.
# Usage: benchmarks/compare.sh [OPTION...]
#   --nodes 1|3        the size of each cluster (1); three nodes have three replicas, min.insync.replicas=2 and acks=all
#   --peer EXECUTABLE  compares with another build of Barnabas instead of Apache Kafka
#   --rounds N         how often everything is measured (3)
#   --seconds N        how long a load is measured in a round (3)
#   --warm-up N        seconds of each load before the first round (5; 20 for three nodes)
#   --scenarios A,B    which loads of Barnabas.LoadGenerator to run; "none" measures only the start and the idle memory
# BARNABAS_REFERENCE is the directory with Apache Kafka, APACHE_RELEASE its release (4.3), PORT the first of twelve ports (24800),
# and TMPDIR the place for some gigabytes of data.
set -euo pipefail
export LC_ALL=C

usage() {
    sed -n '/^# Usage/,/^set /s/^# //p' "${BASH_SOURCE[0]}" >&2
    exit 1
}

nodes=1 peer=apache rounds=3 seconds=3 warm_up= scenarios= port=${PORT:-24800}
while [ $# -gt 0 ]; do
    [ $# -gt 1 ] || usage
    case $1 in
        --nodes) nodes=$2 ;;
        --peer) peer=$(realpath -s "$2") ;;
        --rounds) rounds=$2 ;;
        --seconds) seconds=$2 ;;
        --warm-up) warm_up=$2 ;;
        --scenarios) scenarios=$2 ;;
        *) usage ;;
    esac
    shift 2
done
case $nodes in
    1) : "${warm_up:=5}" "${scenarios:=produce-tiny,produce-16k,produce-1m,fetch,e2e-2k,e2e-16k,e2e-1m}" ;;
    3) : "${warm_up:=20}" "${scenarios:=produce-16k,produce-1m,e2e-2k}" ;;
    *) usage ;;
esac
for number in "$rounds" "$seconds" "$warm_up" "$port"; do [[ $number =~ ^[1-9][0-9]*$ ]] || usage; done
[ "$scenarios" != none ] || scenarios=

cd "$(dirname "$0")/.."
. benchmarks/sides.sh
if [ "$peer" = apache ]; then
    find_apache_kafka
    peer_name="Apache Kafka"
    peer_details=$(describe_apache_kafka)
else
    [ -f "$peer" ] && [ -x "$peer" ] || fail "$peer is not an executable."
    peer_name="the other build" peer_details="the other build is $peer"
fi
build Barnabas.LoadGenerator

declare -A kind=([peer]=$peer [ours]=$barnabas) first_port=([peer]=$port [ours]=$((port + 6))) title=([peer]=$peer_name [ours]=Barnabas)
ids=$(seq "$nodes")
idle_seconds=3

prepare() { # side
    local id voters=
    for id in $ids; do voters+=${voters:+,}$id@127.0.0.1:$(($(port_of "$1" "$id") + 1)); done
    for id in $ids; do
        configure "$1-$id" "$id" "$(port_of "$1" "$id")" "$voters" "min.insync.replicas=$((nodes / 2 + 1))"
        format "$1-$id" "${kind[$1]}"
        mv "$work/$1-$id" "$work/$1-$id.formatted"
    done
}

stop() { # side
    local id
    for id in $ids; do kill_nodes "$1-$id"; done
}

# Starts from freshly formatted directories, and leaves the nodes running.
measure_start() { # side
    local id began milliseconds kilobytes=0
    for id in $ids; do
        rm -rf "${work:?}/$1-$id"
        cp -R "$work/$1-$id.formatted" "$work/$1-$id"
    done
    began=$(date +%s%N)
    for id in $ids; do launch "$1-$id" "${kind[$1]}"; done
    for id in $ids; do wait_until_listening "$1-$id" "$(port_of "$1" "$id")"; done
    milliseconds=$((($(date +%s%N) - began) / 1000000))
    sleep $idle_seconds
    for id in $ids; do kilobytes=$((kilobytes + $(awk '/^VmRSS/ { print $2 }' "/proc/${pid[$1-$id]}/status"))); done
    note "$1" start us $((milliseconds * 1000))
    note "$1" idle MB $((kilobytes / 1024))
    echo "  ${title[$1]}: listens after $milliseconds ms, idles in $((kilobytes / 1024)) MB" >&2
}

for side in peer ours; do prepare $side; done
for ((round = 1; round <= rounds; round++)); do
    echo "Start $round of $rounds" >&2
    for side in peer ours; do
        measure_start $side
        if ((round < rounds)); then stop $side; fi
    done
done

# The nodes of the last start serve all rounds, so that what they have compiled stays compiled.
if [ -n "$scenarios" ]; then
    echo "Warm-up" >&2
    for side in peer ours; do
        for scenario in ${scenarios//,/ }; do run_load $side "$scenario" "$warm_up"; done
    done
    for side in peer ours; do wait_for_deletion $side; done
    for ((round = 1; round <= rounds; round++)); do
        echo "Round $round of $rounds" >&2
        for scenario in ${scenarios//,/ }; do
            for side in peer ours; do measure_load $side "$scenario"; done
        done
    done
fi

echo >&2
awk -F '\t' -v peer="$peer_name" -v nodes="$nodes" -f benchmarks/figures.awk -f benchmarks/compare-tables.awk "$work/figures"
echo
describe_machine "$peer_details"
echo "Medians of $rounds alternating round$( ((rounds == 1)) || echo s)${scenarios:+, $seconds s for each load, after a warm-up of $warm_up s for each}."
