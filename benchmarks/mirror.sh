#!/usr/bin/env bash
# Lets barnabas mirror and MirrorMaker 2 copy the same compressed JSON, in turn. Prints the table of benchmarks/details.md, in about four minutes.
# Needs Linux, Python, Java and Apache Kafka 4.3 with its Connect jars (see benchmarks/README.md).
# Usage: benchmarks/mirror.sh [near] [far] [wide]     (all: 12 partitions; the same, 50 ms from the source; 3,000 partitions)
# BROKER names a finished executable of Barnabas; with it, nothing is built. SOURCE=apache copies from Apache Kafka instead of Barnabas. RECORDS is the size
# of the topic (8000000; a quarter for wide), PARTITIONS that of wide (3000), LIMIT the most seconds of each copy (30), and PORT the first of 6 ports (24950).
set -euo pipefail
broker=${BROKER:+$(realpath -s "$BROKER")}
cd "$(dirname "$0")/.."
. benchmarks/brokers.sh
[ $# -gt 0 ] || set -- near far wide
for part in "$@"; do [[ $part == near || $part == far || $part == wide ]] || fail "$part is neither near, far nor wide."; done
command -v python3 >/dev/null || fail "There is no python3."
find_apache_kafka
connect=$(find -L "${BARNABAS_REFERENCE:-../shared}" -maxdepth 3 -name "connect-mirror-$apache_version.jar" -print -quit)
[ "$connect" ] || fail "There is no connect-mirror-$apache_version.jar beside Apache Kafka."
if [ -z "$broker" ]; then
    bin/build.sh >/dev/null
    . bin/build-if-stale.sh
    broker=$built/barnabas
fi

port=${PORT:-24950} records=${RECORDS:-8000000} wide=${PARTITIONS:-3000}
far_port=$((port + 2)) relay_port=$((port + 3)) copy_port=$((port + 4))

# Clients of the second listener are sent to the relay.
start_source() {
    require_free $far_port $relay_port
    start_single source "${SOURCE:-$broker}" "$port" listener.security.protocol.map=PLAINTEXT:PLAINTEXT,FAR:PLAINTEXT,CONTROLLER:PLAINTEXT \
        "listeners=PLAINTEXT://127.0.0.1:$port,CONTROLLER://127.0.0.1:$((port + 1)),FAR://127.0.0.1:$far_port" \
        "advertised.listeners=PLAINTEXT://127.0.0.1:$port,FAR://127.0.0.1:$relay_port"
    python3 benchmarks/mirror.py relay $relay_port $far_port 50 >"$work/relay.log" 2>&1 &
    pid[relay]=$!
    wait_until_listening relay $relay_port
    python3 benchmarks/mirror.py orders 20000 >"$work/orders.jsonl"
}

# fill TOPIC PARTITIONS RECORDS BATCH-BYTES
fill() {
    [ ! -e "$work/$1.filled" ] || return 0
    "$broker" topics create "$1" -p "$2" --bootstrap-server "127.0.0.1:$port" >/dev/null
    "$broker" producer-perf-test --bootstrap-server "127.0.0.1:$port" --topic "$1" --num-records "$3" --throughput -1 \
        --payload-file "$work/orders.jsonl" --command-property compression.type=lz4 "batch.size=$4" linger.ms=20 >"$work/$1.filled"
    sync --file-system "$work"
}

# start_mirror TOPIC SOURCE-PORT
start_mirror() {
    echo "bootstrap.servers=127.0.0.1:$2" >"$work/client.properties"
    exec "$broker" mirror run --bootstrap-server "127.0.0.1:$copy_port" --source "$work/client.properties" --topics "$1"
}

# It has the heap and the flags of its own start script, a task for each core, and settings for throughput.
start_mirrormaker() {
    cat >"$work/mirrormaker.properties" <<PROPERTIES
clusters=old,new
old.bootstrap.servers=127.0.0.1:$2
new.bootstrap.servers=127.0.0.1:$copy_port
old->new.enabled=true
old->new.topics=$1
old->new.source.consumer.receive.buffer.bytes=-1
old->new.source.consumer.max.poll.records=5000
new.producer.compression.type=lz4
new.producer.batch.size=65536
new.producer.linger.ms=20
new.plugin.discovery=service_load
new.offset.storage.partitions=1
replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy
tasks.max=$(nproc)
emit.heartbeats.enabled=false
offset-syncs.topic.location=target
sync.topic.acls.enabled=false
replication.factor=1
checkpoints.topic.replication.factor=1
offset-syncs.topic.replication.factor=1
config.storage.replication.factor=1
offset.storage.replication.factor=1
status.storage.replication.factor=1
PROPERTIES
    exec java -Xms256m -Xmx2g -server -XX:+UseG1GC -XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35 -XX:MaxInlineLevel=15 \
        -cp "$apache_classpath:${connect%/*}/*" org.apache.kafka.connect.mirror.MirrorMaker "$work/mirrormaker.properties" --clusters new
}

# compare TITLE TOPIC PARTITIONS RECORDS SOURCE-PORT: each copier gets a new destination.
compare() {
    local copier
    for copier in mirror mirrormaker; do
        start_single copy "$broker" $copy_port group.initial.rebalance.delay.ms=0
        "start_$copier" "$2" "$5" >"$work/$copier.log" 2>&1 </dev/null &
        pid[$copier]=$!
        python3 benchmarks/mirror.py watch $copy_port "$2" "$3" "$4" "${pid[$copier]}" "${LIMIT:-30}" >"$work/$copier.figures" ||
            fail "$copier failed:"$'\n'"$(tail -n 20 "$work/$copier.log")"
        echo "$1, $copier: $(<"$work/$copier.figures") (records, seconds, CPU seconds, KiB)" >&2
        kill_nodes $copier copy
        rm -rf "${work:?}/copy"
    done
    paste "$work/mirror.figures" "$work/mirrormaker.figures" | awk -v title="$1" '
        function row(first, name, format, ours, theirs) { printf "| %s | %s | " format " | " format " | %.2f |\n", first, name, ours, theirs, ours / theirs }
        {
            row(title, "records a second", "%.0f", $1 / $2, $5 / $6)
            row("", "CPU per million records", "%.2f s", $3 / $1 * 1e6, $7 / $5 * 1e6)
            row("", "peak memory", "%.0f MB", $4 * 1024 / 1e6, $8 * 1024 / 1e6)
        }' >>"$work/table"
}

start_source
for part in "$@"; do
    case $part in
    near) fill orders 12 "$records" 65536; compare "12 partitions" orders 12 "$records" "$port" ;;
    far) fill orders 12 "$records" 65536; compare "12 partitions, 50 ms away" orders 12 "$records" $relay_port ;;
    wide) fill spread "$wide" $((records / 4)) 16384; compare "$wide partitions" spread "$wide" $((records / 4)) "$port" ;;
    esac
done
echo "| load | figure | barnabas mirror | MirrorMaker 2 | ratio |"
echo "|---|---|---|---|---|"
cat "$work/table"
