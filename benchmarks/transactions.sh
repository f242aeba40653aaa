#!/usr/bin/env bash
# transactions.sh [ROUNDS]: transactions on one node of ours and one of Apache Kafka 4.3 (from $BARNABAS_REFERENCE), in alternating rounds. Prints
# every round, and then the ratios of the medians. Needs gcc and librdkafka-dev, and four ports from PORT on. The loads:
#   small        16 producers of ours; a transaction is 10 records of 100 bytes for 3 partitions
#   large        one transaction of 500,000 records of 1 KiB
#   single       one producer of ours, with small transactions
#   librdkafka   the same with librdkafka
# Both brokers first run the small load for WARM_UP seconds, and the large one, because both compile while they run.
set -euo pipefail
cd "$(dirname "$0")/.."
export LC_ALL=C
rounds=${1:-3} port=${PORT:-29192}
. benchmarks/brokers.sh
find_apache_kafka
declare -A address=([barnabas]="127.0.0.1:$port" [apache]="127.0.0.1:$((port + 2))")

ours() { artifacts/bin/Barnabas.ClientLoad/release/barnabas-client-load transact --topic bench --partitions 3 --bootstrap-server "$@"; }
small() { ours "$1" --producers 16 --records 10 --size 100 --seconds "${2:-4}" --warm-up-seconds 2; }
large() { ours "$1" --records 500000 --size 1024 --seconds 0 --warm-up-seconds 0; }
single() { ours "$1" --records 10 --size 100 --seconds 3 --warm-up-seconds 3; }
librdkafka() { "$work/transact" "$1" bench 3 10 100 3 3; }
ticks() { awk '{ print $14 + $15 }' "/proc/${pid[$1]}/stat"; }

measure() { # load broker
    local before result rate committed
    before=$(ticks "$2")
    result=$("$1" "${address[$2]}")
    read -r _ rate _ committed _ <<<"$result"
    printf '%-10s on %-8s %10s transactions/s %9d us of broker CPU each\n' "$1" "$2" "$rate" $((($(ticks "$2") - before) * 1000000 / $(getconf CLK_TCK) / committed))
}
median() { grep "^$1 *on $2" "$work/rounds" | awk "{ print \$$3 }" | sort -g | sed -n "$((rounds / 2 + 1))p"; } # load broker column
ratio() { awk -v what="$1" -v a="$2" -v b="$3" 'BEGIN { printf "%s: %s / %s = %.2f\n", what, a, b, a / b }'; }

gcc -O2 -o "$work/transact" benchmarks/librdkafka/transact.c -lrdkafka
build Barnabas.ClientLoad
start_single barnabas "$barnabas" "$port"
start_single apache apache $((port + 2))
for broker in barnabas apache; do
    "$barnabas" topics --bootstrap-server "${address[$broker]}" --create --topic bench --partitions 3
    large "${address[$broker]}"
    small "${address[$broker]}" "${WARM_UP:-60}"
done >"$work/log"

for load in small large single librdkafka; do
    for ((round = 0; round < rounds; round++)); do
        for broker in barnabas apache; do measure "$load" "$broker"; done
    done
done | tee "$work/rounds"

for load in small large single librdkafka; do ratio "broker CPU, $load, ours / Apache's" "$(median $load barnabas 6)" "$(median $load apache 6)"; done
for broker in barnabas apache; do ratio "transactions/s on $broker, our client / librdkafka" "$(median single $broker 4)" "$(median librdkafka $broker 4)"; done
