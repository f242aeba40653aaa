#!/usr/bin/env bash
# Measures "barnabas produce" and "barnabas consume" beside kcat, as whole processes. Needs kcat and GNU time.
# Usage: [PORT=19092] benchmarks/command-line.sh
set -euo pipefail
cd "$(dirname "$0")/.."
. benchmarks/brokers.sh

barnabas=$(bin/build.sh)/barnabas
port=${PORT:-19092}
start_single node "$barnabas" "$port"
unset BARNABAS_PROFILE
export BARNABAS_BOOTSTRAP_SERVER=127.0.0.1:$port

# measure NAME COMMAND...
measure() { /usr/bin/time --append --output "$work/times" --format "$1\t%e s\t%M kB" "${@:2}" >"$work/output"; }

expect_lines() { [ "$(wc -l <"$work/output")" -eq "$1" ] || fail "The output does not have $1 lines."; }

for count in 1000 1000000 10000000; do
    seq --format %0100.0f "$count" >"$work/input"
    for round in 1 2 3; do
        ours=ours-$count-$round theirs=theirs-$count-$round
        for topic in "$ours" "$theirs"; do "$barnabas" topics create "$topic" -p 6 >/dev/null; done
        measure "$count produce barnabas" "$barnabas" produce "$ours" <"$work/input"
        measure "$count produce kcat" kcat -b "$BARNABAS_BOOTSTRAP_SERVER" -P -t "$theirs" <"$work/input"
        measure "$count consume barnabas" "$barnabas" consume "$ours" --until end
        expect_lines "$count"
        measure "$count consume kcat" kcat -b "$BARNABAS_BOOTSTRAP_SERVER" -C -e -q -t "$ours"
        expect_lines "$count"
        measure "$count last-10 barnabas" "$barnabas" consume "$ours" --last 10
        expect_lines 10
        for topic in "$ours" "$theirs"; do "$barnabas" topics delete "$topic" --yes >/dev/null; done
    done
done

echo "The median of three rounds, with its peak memory:"
sort -k1,1n -k2,3 -k4,4n "$work/times" | awk 'NR % 3 == 2'
