# Sourced by the scripts that put the loads of Barnabas.LoadGenerator on several clusters, which are the sides of a comparison. Collects $work/figures.
# The script sets ids, seconds, and each side's first_port and title. A node's name is SIDE-ID.
. benchmarks/brokers.sh

load_generator=artifacts/bin/Barnabas.LoadGenerator/release/barnabas-load

port_of() { echo $((first_port[$1] + 2 * ($2 - 1))); } # side id
note() { printf '%s\t%s\t%s\t%s\n' "$@" >>"$work/figures"; } # side scenario figure value

# Deleting gigabytes costs CPU, which must not count for the next load. Apache Kafka begins to delete only 30 s after its start.
wait_for_deletion() { # side
    local deadline=$((SECONDS + 120))
    while compgen -G "$work/$1-?/load-*" >/dev/null; do
        ((SECONDS < deadline)) || fail "${title[$1]} has not deleted the topics of the last load."
        sleep 0.1
    done
}

run_load() { # side scenario seconds [option...]
    local id pids=
    for id in $ids; do pids+=${pids:+,}${pid[$1-$id]}; done
    # Without tiering the generator's own code is optimized from the first call, so its compiler does not compete with the broker.
    DOTNET_TieredCompilation=0 "$load_generator" --bootstrap-server "127.0.0.1:${first_port[$1]}" --pid "$pids" \
        --replicas $ids --scenario "$2" --rounds 1 --warm-up 1 --seconds "$3" "${@:4}" >"$work/load.log" 2>&1 ||
        fail "$2 failed on ${title[$1]}:"$'\n'"$(head -n 20 "$work/load.log"; tail -n 10 "$work/$1-1.log")"
    sed -n "s/^round 1  [^ ]*  /  ${title[$1]}, /p" "$work/load.log" >&2
}

measure_load() { # side scenario [name of the side in the figures]
    rm -f "$work/round"
    run_load "$1" "$2" "$seconds" --output "$work/round"
    sed "s/^[^\t]*/${3:-$1}/" "$work/round" >>"$work/figures"
    wait_for_deletion "$1"
}

describe_machine() { # peer
    local processor
    processor=$(sed -n '/^model name/{s/^[^:]*: *//p;q}' /proc/cpuinfo)
    echo "Measured on $(nproc) cores (${processor:-$(uname -m)}) with $(awk '/^MemTotal/ { printf "%.0f", $2 / 1048576 }' /proc/meminfo) GB of memory," \
        "Linux $(uname -r | cut -d . -f 1,2) and $(df --output=fstype "$work" | tail -n 1); $1."
}

describe_apache_kafka() { echo "Apache Kafka $apache_version on Java $(java -version 2>&1 | sed -n 's/.*version "\([^"]*\)".*/\1/p')"; }
