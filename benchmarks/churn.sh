#!/usr/bin/env bash
# Runs one node under a light load of short-lived clients, topics, groups and transactional ids, and prints once a minute where its memory is. Linux only.
# Usage: benchmarks/churn.sh [MINUTES]     (120)
# BROKER is another build's executable, to measure that instead, and PORT the first of three ports (24950).
set -euo pipefail
kind=${BROKER:+$(realpath -s "$BROKER")}
cd "$(dirname "$0")/.."
. benchmarks/brokers.sh
build Barnabas.Churn
: "${kind:=$barnabas}"
port=${PORT:-24950}
http=127.0.0.1:$((port + 2))
require_free $((port + 2))

# A copy, so that builds can go on during the run.
cp -r artifacts/bin/Barnabas.Churn/release "$work/load"
configure node 1 "$port" "1@127.0.0.1:$((port + 1))" group.initial.rebalance.delay.ms=0 "barnabas.http.listener=$http"
format node "$kind"
DOTNET_STARTUP_HOOKS=$work/load/Barnabas.Churn.dll CHURN_REPORT=$work/report launch node "$kind"
wait_until_listening node "$port"
tail -f "$work/report" &
pid[report]=$!
DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0 dotnet "$work/load/Barnabas.Churn.dll" "127.0.0.1:$port" "http://$http/metrics" "${1:-120}"
