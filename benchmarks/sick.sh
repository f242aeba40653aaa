#!/usr/bin/env bash
# Measures what a producer feels while one of three nodes is sick, and prints the table of benchmarks/details.md. Needs 64-bit Linux and a C compiler.
# Usage: benchmarks/sick.sh [BROKER...]     each is "apache" or an executable of Barnabas (default: Apache Kafka and this build)
# CASES are some of "slow-disk starved hung-disk frozen", DURATION is the seconds of sickness (24), and WARM_UP those before it (8). PARTITIONS is the topic's
# size (6), of which BUSY get records (6). SICK=controller makes the active controller sick. PORT is the first of six ports (24900).
# CLIENT_LOAD names a finished executable of Barnabas.ClientLoad; with that and the brokers, nothing is built.
set -euo pipefail
kinds=()
for kind; do kinds+=("$([ "$kind" = apache ] && echo apache || realpath -s "$kind")"); done
client_load=${CLIENT_LOAD:+$(realpath -s "$CLIENT_LOAD")}
cd "$(dirname "$0")/.."
. benchmarks/brokers.sh
[[ $client_load && ${#kinds[@]} -gt 0 ]] || build Barnabas.ClientLoad
: "${client_load:=artifacts/bin/Barnabas.ClientLoad/release/barnabas-client-load}"
[ ${#kinds[@]} -gt 0 ] || kinds=(apache "$barnabas")
[[ " ${kinds[*]} " != *" apache "* ]] || find_apache_kafka
cc -O2 -shared -fPIC -o "$work/sick-disk.so" benchmarks/sick-disk.c

duration=${DURATION:-24}
port_of() { echo $((${PORT:-24900} + 2 * ($1 - 1))); }
voters=$(for id in 1 2 3; do echo "$id@127.0.0.1:$(($(port_of $id) + 1))"; done | paste -sd,)
servers=$(for id in 1 2 3; do echo "127.0.0.1:$(port_of $id)"; done | paste -sd,)

start_cluster() {
    local id
    for id in 1 2 3; do
        rm -rf "${work:?}/$id"
        configure $id $id "$(port_of $id)" "$voters" min.insync.replicas=2
        format $id "$1"
    done
    for id in 1 2 3; do LD_PRELOAD=$work/sick-disk.so SICK_DISK=$work/$id launch $id "$1"; done
    for id in 1 2 3; do wait_until_listening $id "$(port_of $id)"; done
}

active_controller() {
    sed -n 's/.*"leaderId": *\([0-9]*\).*/\1/p' "$work/1/__cluster_metadata-0/quorum-state"
}

# make_sick NODE CASE: returns when the node is well again.
make_sick() {
    local end=$((SECONDS + duration))
    case $2 in
        slow-disk | hung-disk) touch "$work/$1.${2%-disk}" && sleep "$duration" && rm "$work/$1.${2%-disk}" ;;
        frozen) kill -STOP "${pid[$1]}" && sleep "$duration" && kill -CONT "${pid[$1]}" ;;
        starved) while ((SECONDS < end)); do kill -STOP "${pid[$1]}" && sleep 0.28 && kill -CONT "${pid[$1]}" && sleep 0.02; done ;;
        *) fail "Unknown case $2." ;;
    esac
}

echo "| the third node | broker | others: median at the end | longest wait | slow for | own: median at the end | longest wait | slow for |"
echo "|---|---|---|---|---|---|---|---|"
for sickness in ${CASES:-slow-disk starved hung-disk frozen}; do
    for kind in "${kinds[@]}"; do
        start_cluster "$kind"
        sick=$(active_controller)
        [ "${SICK:-}" = controller ] || sick=$((sick % 3 + 1))
        "$client_load" sickness --bootstrap-server "$servers" --sick $sick --partitions "${PARTITIONS:-6}" --busy "${BUSY:-6}" --rate 300 \
            --warm-up-seconds "${WARM_UP:-8}" --seconds "$duration" | {
            read -r _ || fail "The load has failed."
            make_sick $sick "$sickness"
            echo "| $sickness | $kind | $(cat) |"
        }
        kill_nodes 1 2 3
    done
done
