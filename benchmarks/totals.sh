#!/usr/bin/env bash
# Measures exactly-once totals by key over a backlog, with a table next to Streamiz, and prints the table of benchmarks/details.md. Linux only.
# Usage: benchmarks/totals.sh [KEYS...]     (1000 1000000)
# RECORDS is the size of the backlog (2000000), ROUNDS the number of rounds (3), and PORT the first of two ports (24700). BROKER is another build's executable.
set -euo pipefail
barnabas=${BROKER:+$(realpath -s "$BROKER")}
cd "$(dirname "$0")/.."
. benchmarks/brokers.sh
[ $# -gt 0 ] || set -- 1000 1000000
for number in "$@" "${RECORDS:=2000000}" "${ROUNDS:=3}"; do [[ $number =~ ^[1-9][0-9]{0,8}$ ]] || fail "$number is not a positive number, such as 1000."; done
if [ -z "$barnabas" ]; then
    build TotalsComparison
else
    dotnet build -c Release -v q --nologo benchmarks/TotalsComparison >"$work/build.log" || fail "$(cat "$work/build.log")"
fi

port=${PORT:-24700}
start_single node "$barnabas" "$port" group.initial.rebalance.delay.ms=0
artifacts/bin/TotalsComparison/release/barnabas-totals-comparison compare "127.0.0.1:$port" "$RECORDS" "$ROUNDS" "$@"
