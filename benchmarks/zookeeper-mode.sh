#!/usr/bin/env bash
# What many partitions cost three brokers in ZooKeeper mode, on our ZooKeeper server: docs/design/zookeeper-mode.md.
# Usage: benchmarks/zookeeper-mode.sh [TOPICS of 1000 partitions, default 10]
set -euo pipefail
bin=$(dirname "${BASH_SOURCE[0]}")/../bin
[ -n "${BARNABAS:-}" ] || "$bin/build.sh" >/dev/null
barnabas=${BARNABAS:-$bin/barnabas}
port=${PORT:-24180}
work=$(mktemp -d)
pids=()
trap 'kill -9 "${pids[@]}" 2>/dev/null; wait 2>/dev/null; rm -rf "$work"' EXIT

# launch NUMBER KIND READY: starts a process, and waits for a line of its log.
launch() {
    : >"$work/$1.log"
    "$barnabas" "$2" start "$work/$1.properties" >>"$work/$1.log" 2>&1 &
    pids[$1]=$!
    until grep -q "$3" "$work/$1.log"; do
        kill -0 "${pids[$1]}" || { cat "$work/$1.log"; exit 1; }
        sleep 0.05
    done
}

create() {
    for topic in $(seq "$1"); do
        "$barnabas" topics --bootstrap-server "127.0.0.1:$((port + 1))" --create --topic "topic$topic" --partitions 1000 --replication-factor 2 >/dev/null
    done
}

stop() { kill "${pids[$1]}" && wait "${pids[$1]}"; }

measure() {
    local TIMEFORMAT="$1: %1R s"
    time "${@:2}"
    echo "    MB of ZooKeeper and the brokers: $(ps -o rss= -p "${pids[*]}" | awk '{ printf "%d ", $1 / 1024 }')"
}

"$barnabas" --version
printf 'dataDir=%s\nclientPort=%d\nclientPortAddress=127.0.0.1\n' "$work/0" "$port" >"$work/0.properties"
launch 0 zookeeper 'listens on'
for id in 1 2 3; do
    printf 'zookeeper.connect=127.0.0.1:%d\nbroker.id=%d\nlisteners=PLAINTEXT://127.0.0.1:%d\nlog.dirs=%s\n' "$port" $id $((port + id)) "$work/$id" >"$work/$id.properties"
    measure "start of empty broker $id" launch $id server 'started in'
done

measure "creating ${1:-10}000 partitions of two replicas" create "${1:-10}"
measure "stop of the controller's broker" stop 1
measure "its next start" launch 1 server 'started in'
grep -h 'WARN\|ERROR' "$work"/*.log | cut -c1-250 | tail -n 10 || true
