#!/usr/bin/env bash
# Measures what the backup costs three nodes, and how a restore compares with its store. Prints the tables of benchmarks/details.md.
# Needs Linux, SeaweedFS (./test.sh --all --install), Python, curl, script and GNU time.
# Usage: benchmarks/backup.sh [load] [history] [restore]     (all)
# BROKER and CLIENT_LOAD name finished executables of Barnabas and Barnabas.ClientLoad; with both, nothing is built. WARM_UP is the seconds of load before
# each measurement (40), INTERVAL the seconds of the backup's interval and of each measurement (60), SMALL the MiB of the smaller restore (200), RATE the
# records a second (2000), and PORT the first of 20 ports (24900).
set -euo pipefail
broker=${BROKER:+$(realpath -s "$BROKER")}
client_load=${CLIENT_LOAD:+$(realpath -s "$CLIENT_LOAD")}
cd "$(dirname "$0")/.."
. benchmarks/brokers.sh
[ $# -gt 0 ] || set -- load history restore
for part in "$@"; do [[ $part == load || $part == history || $part == restore ]] || fail "$part is not load, history or restore."; done
PATH=$PWD/artifacts/conda/seaweedfs/bin:$PATH
for program in weed python3 curl script /usr/bin/time; do command -v $program >/dev/null || fail "There is no $program."; done
[[ $broker && $client_load ]] || build Barnabas.ClientLoad
: "${broker:=$barnabas}" "${client_load:=artifacts/bin/Barnabas.ClientLoad/release/barnabas-client-load}"

port=${PORT:-24900} interval=${INTERVAL:-60} small=${SMALL:-200}
store_port=$((port + 10)) filer_port=$((port + 11)) relay_port=$((port + 19))
port_of() { echo $((port + 2 * ($1 - 1))); }
local_curl() { curl --fail --silent --show-error --noproxy '*' "$@"; }
export AWS_EC2_METADATA_DISABLED=true

# until_true WHAT COMMAND...
until_true() {
    local deadline=$((SECONDS + 300))
    until "${@:2}" >"$work/waiting.log" 2>&1; do
        ((SECONDS < deadline)) || fail "Timed out waiting for $1:"$'\n'"$(tail -n 20 "$work/waiting.log")"
        sleep 1
    done
}

# Each node has an access key of its own, which tells its requests apart. curl reads without one.
start_store() {
    require_free $(seq $store_port $relay_port)
    mkdir "$work/store"
    cat >"$work/store/s3.json" <<'JSON'
{"identities": [
  {"name": "anonymous", "actions": ["Read", "List"]},
  {"name": "nodes", "actions": ["Read", "Write", "List"], "credentials": [
    {"accessKey": "1", "secretKey": "secret"}, {"accessKey": "2", "secretKey": "secret"}, {"accessKey": "3", "secretKey": "secret"}]}]}
JSON
    # Without these flags it listens on the machine's outside address, on further ports, and sends telemetry.
    env --chdir "$work/store" weed server -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.peers=none \
        -s3 -s3.port=$store_port -filer.port=$filer_port -s3.port.grpc=$((port + 12)) -filer.port.grpc=$((port + 13)) \
        -master.port=$((port + 14)) -master.port.grpc=$((port + 15)) -volume.port=$((port + 16)) -volume.port.grpc=$((port + 17)) \
        -s3.port.iceberg=0 -s3.iam=false -s3.config=s3.json -filer.localSocket=filer.sock -s3.localSocket=s3.sock \
        -master.volumeSizeLimitMB=1024 -volume.max=100 >"$work/store.log" 2>&1 </dev/null &
    pid[store]=$!
    wait_until_listening store $store_port
    until_true "a bucket" local_curl --request POST "http://127.0.0.1:$filer_port/buckets/backups/"
}

# store_settings PREFIX PORT NODE-ID INTERVAL
store_settings() {
    printf '%s\n' "barnabas.remote.storage.url=s3://backups/$1?endpoint=http://127.0.0.1:$2" "rsm.config.storage.aws.access.key.id=$3" \
        rsm.config.storage.aws.secret.access.key=secret "barnabas.remote.storage.backup.interval.ms=$(($4 * 1000))"
}

# load_cluster with|without: writes the CPU, the p50, the p99 and the memory to a file of that name, and sets ended.
load_cluster() {
    local id voters=1@127.0.0.1:$((port + 1)),2@127.0.0.1:$((port + 3)),3@127.0.0.1:$((port + 5))
    for id in 1 2 3; do
        configure $id $id "$(port_of $id)" "$voters" offsets.topic.replication.factor=3 group.initial.rebalance.delay.ms=0
        [ "$1" = without ] || store_settings load $relay_port $id "$interval" >>"$work/$id.properties"
        format $id "$broker"
    done
    for id in 1 2 3; do launch $id "$broker"; done
    for id in 1 2 3; do wait_until_listening $id "$(port_of $id)"; done

    # Without tiering the load's own code is optimized from the first call, so its compiler does not compete with the nodes.
    DOTNET_TieredCompilation=0 "$client_load" service --bootstrap-server "127.0.0.1:$port" --pid "${pid[1]}" "${pid[2]}" "${pid[3]}" --no-idle \
        --partitions 3000 --busy 300 --rate "${RATE:-2000}" --warm-up-seconds "${WARM_UP:-40}" --seconds "$interval" |
        tr -d , | awk -F '|' '{ print $4 + 0, $5 + 0, $6 + 0, $8 + 0 }' >"$work/$1"
    ended=$(date +%s.%N)

    # A backup that does not work would be cheap.
    [ "$1" = without ] || "$broker" restore --config "$work/1.properties" --verify >"$work/verify.log" 2>&1 || fail "$(tail "$work/verify.log")"
    kill_nodes 1 2 3
    rm -rf "${work:?}"/[123]
}

measure_load() {
    local ended
    python3 benchmarks/count-requests.py $relay_port $store_port >"$work/requests" 2>"$work/relay.log" &
    pid[relay]=$!
    wait_until_listening relay $relay_port
    load_cluster without
    load_cluster with
    kill_nodes relay

    echo "| | without a store | with the backup | ratio | aim |"
    echo "|---|---|---|---|---|"
    paste "$work/without" "$work/with" | awk '
        function row(name, i, unit, aim) { printf "| %s | %s %s | %s %s | %.2f | %s |\n", name, $i, unit, $(i + 4), unit, $(i + 4) / $i, aim }
        { row("CPU", 1, "%", "at most 1.1"); row("p50", 2, "ms"); row("p99", 3, "ms", "at most 1.2"); row("memory", 4, "MB") }'
    awk -v to="$ended" -v seconds="$interval" '
        $1 > to - seconds && $1 <= to { count[$2] += 60 / seconds }
        END { printf "| requests a minute, of each broker | | %.0f, %.0f, %.0f | | under 30 |\n\n", count[1], count[2], count[3] }' "$work/requests"
}

# bytes_in DIRECTORY FIND-TESTS...
bytes_in() { find "$1" -ignore_readdir_race -type f "${@:2}" -printf '%s\n' | awk '{ sum += $1 } END { print sum + 0 }'; }

# start_on_directory NAME SETTINGS...: a node whose store is the directory NAME.store, and which has the topic records.
start_on_directory() {
    mkdir "$work/$1.store"
    start_single "$1" "$broker" "$port" "barnabas.remote.storage.url=$work/$1.store" "${@:2}"
    "$broker" topics create records --bootstrap-server "127.0.0.1:$port" >/dev/null
}

# produce RECORDS RATE SETTINGS...
produce() {
    "$broker" producer-perf-test --topic records --num-records "$1" --throughput "$2" --record-size 1024 \
        --command-property "bootstrap.servers=127.0.0.1:$port" "${@:3}" >/dev/null
}

measure_history() {
    local backup=barnabas.remote.storage.backup rate=500 seconds=48
    echo "| | measured | aim |"
    echo "|---|---|---|"
    start_on_directory idle num.partitions=3000 $backup.interval.ms=500
    produce 30000 -1 batch.size=0
    until_true "the backup" is_saved idle 30000

    # A day's history has about 110 points, and this one at least 60.
    sleep 40
    kill_nodes idle
    local point
    point=$(find "$work/idle.store" -name '*.point' -printf '%f\n' | sort -n | tail -n 1)
    echo "| a round with 3,000 idle partitions | $(($(bytes_in "$work/idle.store" \( -name "$point" -o -name points.json -o -path '*/heartbeats/*' \)) / 1000)) kB | under 60 kB |"

    # As by default, the history lasts for 24 sweeps.
    start_on_directory busy num.partitions=3 $backup.interval.ms=1000 barnabas.remote.storage.sweep.interval.ms=2000 $backup.history.ms=${seconds}000 \
        log.retention.ms=${seconds}000 log.roll.ms=2000 log.retention.check.interval.ms=1000 log.initial.task.delay.ms=0
    produce $((3 * seconds * rate)) $rate
    kill_nodes busy
    awk -v stored="$(bytes_in "$work/busy.store")" -v live="$(bytes_in "$work/busy" -path '*/records-*.log')" -v written=$((seconds * rate * 1024)) '
        BEGIN { printf "| the store, with %.0f MB live and %.0f MB written during the history | %.0f MB | at most %.0f MB |\n\n",
            live / 1e6, written / 1e6, stored / 1e6, (1.5 * live + written) / 1e6 }'
}

# is_saved NAME RECORDS
is_saved() {
    "$broker" restore --config "$work/$1.properties" --dry-run | awk -v all="$2" '/^records-[0-9]+: offsets/ { n += $5 + 1 } END { exit n != all }'
}

# back_up MIB: leaves the backup of a lost node, whose name is its size.
back_up() {
    local settings
    mapfile -t settings < <(store_settings "$1" $store_port 1 2)
    start_single "$1" "$broker" "$port" "${settings[@]}"
    "$broker" topics create records -p 30 --bootstrap-server "127.0.0.1:$port" >/dev/null
    "$client_load" produce --bootstrap-server "127.0.0.1:$port" --topic records --warm-up 0 --records $(($1 * 1024)) --size 1024 >/dev/null
    until_true "the backup of $1 MiB" is_saved "$1" $(($1 * 1024))
    kill_nodes "$1"
    rm -rf "${work:?}/$1"
}

# timed FILE COMMAND...: appends the seconds and the peak memory in KiB.
timed() { /usr/bin/time --append --output "$work/$1" --format '%e %M' "${@:2}" >"$work/timed.log" 2>&1 || fail "$(tail "$work/timed.log")"; }

# median FILE COLUMN
median() { cut -d ' ' -f "$2" "$work/$1" | sort -n | sed -n 2p; }

# list_packs MIB: writes a configuration with which curl downloads them.
list_packs() {
    local bucket=http://127.0.0.1:$store_port/backups
    local_curl "$bucket?list-type=2&prefix=$1/&max-keys=10000" | grep -oE '<Key>[^<]+\.pack<' |
        sed -E "s|<Key>(.*)<|url = $bucket/\1\noutput = /dev/null|" >"$work/$1.packs"
}

measure_restore() {
    local size bar sizes=("$small" $((10 * small))) restore=("$broker" restore --force --cluster-id tUhPDcXgTYqq51kyxS8Cjg --config)
    for size in "${sizes[@]}"; do back_up "$size"; done

    # The first restore of a cluster waits 50 s, so these run side by side. Each has a terminal, for its bar.
    for size in "${sizes[@]}"; do
        SHELL=$BASH TERM=xterm script --quiet --return /dev/null >"$work/$size.log" 2>&1 </dev/null --command \
            "$(printf '%q ' /usr/bin/time --output "$work/$size.first" --format %M "${restore[@]}" "$work/$size.properties")" &
        pid[$size]=$!
    done
    for size in "${sizes[@]}"; do
        wait "${pid[$size]}" || fail "$(tail "$work/$size.log")"
        unset "pid[$size]"
    done

    echo "| records | the restore writes | the store reads | ratio | peak memory | of the first restore | progress bar |"
    echo "|---|---|---|---|---|---|---|"
    for size in "${sizes[@]}"; do
        list_packs "$size"
        sync --file-system "$work"
        for _ in 1 2 3; do
            # The hidden files stay, by which the store knows the node.
            rm -rf "${work:?}/$size"/*
            timed "$size.restores" "${restore[@]}" "$work/$size.properties"
            timed "$size.reads" curl --fail --fail-early --no-progress-meter --noproxy '*' --parallel --parallel-immediate --parallel-max 6 \
                --write-out '%{size_download}\n' --config "$work/$size.packs"
        done
        grep -q █ "$work/$size.log" && bar=yes || bar=no
        awk -v size="$size" -v written="$(du -cb "$work/$size"/records-*/*.log | tail -n 1 | cut -f 1)" -v writing="$(median "$size.restores" 1)" \
            -v reading="$(median "$size.reads" 1)" -v peak="$(median "$size.restores" 2)" -v first="$(<"$work/$size.first")" -v bar=$bar '
            { read += $1 }
            END {
                writes = written / writing / 1e6; reads = read / reading / 1e6
                printf "| %d MiB | %.0f MB/s | %.0f MB/s | %.2f | %.0f MB | %.0f MB | %s |\n", size, writes, reads, writes / reads, peak / 1024, first / 1024, bar
            }' "$work/timed.log"
        rm -rf "${work:?}/$size"
    done
    echo
}

start_store
for part in "$@"; do "measure_$part"; done
