#!/usr/bin/env bash
# Measures three nodes of Barnabas and of Apache Kafka, each with and without a flush before the acknowledgement, and prints the table of benchmarks/details.md. Linux only.
# Usage: benchmarks/flushed.sh [EXECUTABLE]     another build of Barnabas than this one
# ROUNDS is how often everything is measured (2), DURATION the seconds of a load in a round (2), and WARM_UP those of each load on Apache Kafka before (8).
# LOADS are some scenarios of Barnabas.LoadGenerator, or "transactions". PORT is the first of twelve ports (24900), and TMPDIR a directory on the disk to measure.
# FLUSH_MS makes each flush that many milliseconds slower, and needs gcc.
# LOAD_GENERATOR and CLIENT_LOAD name finished executables of those projects; with both and the broker, nothing is built.
set -euo pipefail
export LC_ALL=C
ours=${1:+$(realpath -s "$1")} generator=${LOAD_GENERATOR:+$(realpath -s "$LOAD_GENERATOR")} client_load=${CLIENT_LOAD:+$(realpath -s "$CLIENT_LOAD")}
cd "$(dirname "$0")/.."
. benchmarks/sides.sh
[[ $(df --output=fstype "$work" | tail -n 1) != @(tmpfs|ramfs) ]] || fail "$work is in memory, where a flush costs nothing: set TMPDIR to a directory on a disk."
find_apache_kafka
[[ $ours && $generator ]] || build Barnabas.LoadGenerator
[[ $client_load ]] || build Barnabas.ClientLoad
: "${ours:=$barnabas}" "${client_load:=artifacts/bin/Barnabas.ClientLoad/release/barnabas-client-load}"
load_generator=${generator:-$load_generator}

rounds=${ROUNDS:-2} seconds=${DURATION:-2} port=${PORT:-24900} ids="1 2 3"
loads=${LOADS:-one-tiny produce-tiny produce-16k produce-1m e2e-200 commits}
declare -A kind=([peer]=apache [ours]=$ours) first_port=([peer]=$port [ours]=$((port + 6))) title=([peer]="Apache Kafka" [ours]=Barnabas)
# Barnabas is compiled ahead of time, and has less left to optimize.
declare -A warm_up=([peer]=${WARM_UP:-8} [ours]=$(((${WARM_UP:-8} + 1) / 2)))
declare -A setting=(
    [ours-flushed]=barnabas.flush.before.ack=true [ours-unflushed]=barnabas.flush.before.ack=false
    [peer-flushed]=log.flush.interval.messages=1 [peer-unflushed]=log.flush.interval.messages=9223372036854775807
)
preload=
if [ -n "${FLUSH_MS:-}" ]; then
    preload=$work/slow-flush.so
    gcc -shared -fPIC -o "$preload" benchmarks/slow-flush.c
fi

start() { # side
    local id voters
    voters=$(for id in $ids; do echo "$id@127.0.0.1:$(($(port_of "$1" "$id") + 1))"; done | paste -sd,)
    for id in $ids; do
        configure "$1-$id" "$id" "$(port_of "$1" "$id")" "$voters" {min.insync.replicas,transaction.state.log.min.isr}=2 \
            {offsets.topic,transaction.state.log}.replication.factor=3
        format "$1-$id" "${kind[$1]}"
    done
    for id in $ids; do LD_PRELOAD=$preload launch "$1-$id" "${kind[$1]}"; done
    for id in $ids; do wait_until_listening "$1-$id" "$(port_of "$1" "$id")"; done
}

# The same nodes serve both modes, so that the same code is compiled in both.
switch_to() { # side mode
    "$ours" configs --bootstrap-server "127.0.0.1:${first_port[$1]}" --alter --entity-type brokers --entity-default \
        --add-config "${setting[$1-$2]}" >/dev/null
    title[$1]="${title[$1]%,*}, $2"
}

# Prints the transactions a second.
transact() { # side seconds
    local server=127.0.0.1:${first_port[$1]}
    "$ours" topics --bootstrap-server "$server" --create --if-not-exists --topic transactions --partitions 3 --replication-factor 3 >/dev/null
    DOTNET_TieredCompilation=0 "$client_load" transact --bootstrap-server "$server" --topic transactions --partitions 3 --producers 16 \
        --records 10 --size 100 --warm-up-seconds 1 --seconds "$2" | awk '{ print $2 }'
}

measure() { # side load name
    local rate
    if [ "$2" = transactions ]; then
        rate=$(transact "$1" "$seconds")
        note "$3" transactions requests/s "$rate"
        echo "  ${title[$1]}, transactions: $rate a second" >&2
    else
        measure_load "$@"
    fi
}

# Each append grows the file, as in a log, so the flush has to write the file's size too.
measure_disk() {
    local began microseconds appends=200
    began=$(date +%s%N)
    dd if=/dev/zero of="$work/appends" bs=170 count=$appends oflag=sync status=none
    microseconds=$((($(date +%s%N) - began) / 1000 / appends))
    note disk idle us $microseconds
    echo "  The disk: $microseconds us for a flushed append" >&2
}

# Most of the warm-up is unflushed, because compilers count calls, and more requests pass that way.
for side in peer ours; do
    echo "Warm-up of ${title[$side]}" >&2
    start $side
    switch_to $side unflushed
    for load in $loads; do
        if [ "$load" = transactions ]; then transact $side "${warm_up[$side]}" >/dev/null; else run_load $side "$load" "${warm_up[$side]}"; fi
    done
    switch_to $side flushed
    run_load $side produce-tiny "${warm_up[$side]}"
    wait_for_deletion $side
done

for ((round = 1; round <= rounds; round++)); do
    echo "Round $round of $rounds" >&2
    for load in $loads; do
        measure_disk
        for mode in flushed unflushed; do
            for side in peer ours; do
                switch_to $side $mode
                measure $side "$load" $side-$mode
            done
        done
    done
done

echo >&2
awk -F '\t' -f benchmarks/figures.awk -f benchmarks/flushed-table.awk "$work/figures"
describe_machine "$(describe_apache_kafka)"
[ -z "$preload" ] || echo "Each flush of a broker took $FLUSH_MS ms longer."
echo "Medians of $rounds alternating rounds, $seconds s for each load," \
    "after a warm-up of ${warm_up[peer]} s for each on Apache Kafka, and ${warm_up[ours]} s on Barnabas."
