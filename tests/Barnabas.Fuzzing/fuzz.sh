#!/usr/bin/env bash
# Runs AFL++ on our parsers, one after the other, and lists the inputs that break one.
#
# Usage: tests/Barnabas.Fuzzing/fuzz.sh [SECONDS for each target, 600 by default] [TARGET]...
set -eo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
command -v afl-fuzz >/dev/null || { echo "AFL++ is needed: on Debian, apt-get install afl++" >&2; exit 2; }

seconds=${1:-600}
work=$PWD/artifacts/fuzzing
build=$(mktemp -d)
trap 'rm -r "$build"' EXIT

dotnet build tests/Barnabas.Fuzzing --verbosity quiet -p:Optimize=true
[ -x "$work/tools/sharpfuzz" ] || dotnet tool install SharpFuzz.CommandLine --version 2.3.0 --tool-path "$work/tools"
plain=artifacts/bin/Barnabas.Fuzzing/debug
cp -R $plain/. "$build"
for assembly in Protocol Network Storage Raft Coordination ZooKeeper Schemas Broker; do "$work/tools/sharpfuzz" "$build/Barnabas.$assembly.dll"; done

targets=${*:2}
export AFL_SKIP_BIN_CHECK=1 AFL_SKIP_CPUFREQ=1 AFL_NO_UI=1 AFL_NO_AFFINITY=1 AFL_AUTORESUME=1 AFL_I_DONT_CARE_ABOUT_MISSING_CRASHES=1 AFL_MAP_SIZE=65536
for target in ${targets:-$($plain/Barnabas.Fuzzing list)}; do
    $plain/Barnabas.Fuzzing prepare "$target" "$work/$target"
    afl-fuzz -i "$work/$target/samples" -x "$work/$target/tokens" -o "$work/$target/found" -V "$seconds" -t 10000 -m none -G 8192 \
        -- dotnet "$build/Barnabas.Fuzzing.dll" fuzz "$target" >"$work/$target/log" 2>&1 || { tail "$work/$target/log"; exit 1; }
    echo "$target: $(sed -nE 's/^(execs_done|edges_found|saved_crashes|saved_hangs) *: /\1=/p' "$work/$target/found/default/fuzzer_stats" | xargs)"
done
! find "$work" \( -path '*/crashes*/id*' -o -path '*/hangs*/id*' \) | grep .
