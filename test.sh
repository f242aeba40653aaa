#!/usr/bin/env bash
# Builds everything, checks it, runs every test. A test that fails runs again, alone: if it passes then, it counts as passed and is listed as FLAKY.
# The last line is "N passed, N failed", and ", N skipped" if any were.
# Usage: ./test.sh [part of a test project's name]...    for example: ./test.sh Storage Broker
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
exec </dev/null

# No build process outlives this script, but for the compiler's server, which ends by itself, and at once on a build server.
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 NO_COLOR=1 MSBUILDDISABLENODEREUSE=1
# Many short-lived processes share few cores here, so spinning, profiling and background collections only take time from the others.
export DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0 DOTNET_TieredPGO=0 DOTNET_gcConcurrent=0
# So does optimizing a method after 30 calls (the number here is hexadecimal): docs/decisions/0032-cost-of-the-tests.md.
export DOTNET_TC_CallCountThreshold=1000 DOTNET_EnableWriteXorExecute=0
configuration=${CONFIGURATION:-Debug}
flavour=${configuration,,}
at_a_time=2
# Seconds that a test project may take, and all that runs again after a failure together.
limit=${TEST_SECONDS:-1500}
results=artifacts/test-results
mkdir -p "$results"
rm -f "$results"/*.{log,xml}
began=$SECONDS
broken=0

note() { printf '[%4ds] %s\n' $((SECONDS - began)) "$*"; }

# ---- Tools of the interop tests, and the codecs' system libraries ----

# Whether what a Debian package brings is there, from wherever.
is_there() {
    case $1 in
        kcat) command -v kcat ;;
        # Debian's packages belong to Debian's interpreter, which need not be the first in the path.
        python3-kafka) /usr/bin/python3 -c 'import kafka' ;;
        python3-gssapi) /usr/bin/python3 -c 'import gssapi' ;;
        python3-confluent-kafka) /usr/bin/python3 -c 'import confluent_kafka' ;;
        openjdk-17-jdk-headless) command -v java && command -v javac ;;
        # Without -q: grep would stop reading, and ldconfig fail for it.
        liblz4-1) ldconfig -p | grep 'liblz4\.so\.1' ;;
        libzstd1) ldconfig -p | grep 'libzstd\.so\.1' ;;
        gcc | openssl | chromium | npm) command -v "$1" ;;
        iproute2) command -v ip || [ -x /usr/sbin/ip ] ;;
        krb5-kdc) [ -x /usr/sbin/krb5kdc ] ;;
        krb5-admin-server) [ -x /usr/sbin/kadmin.local ] ;;
        libsasl2-modules-gssapi-mit) compgen -G "/usr/lib*/*/sasl2/libgssapiv2.so*" ;;
    esac >/dev/null 2>&1
}

missing_tools() {
    local package
    for package in kcat python3-kafka python3-confluent-kafka openjdk-17-jdk-headless liblz4-1 libzstd1 gcc iproute2 openssl chromium npm \
        krb5-kdc krb5-admin-server libsasl2-modules-gssapi-mit python3-gssapi; do
        is_there "$package" || echo "$package"
    done
}

install_tools() {
    local missing run=() package
    missing=$(missing_tools)
    [ -n "$missing" ] || return 0
    if [ "$(id -u)" != 0 ]; then
        sudo -n true 2>/dev/null && run=(sudo -n)
    fi
    if command -v apt-get >/dev/null && { [ "$(id -u)" = 0 ] || [ ${#run[@]} -gt 0 ]; }; then
        note "installing $(echo $missing)"
        local install=("${run[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends)
        {
            "${install[@]}" $missing || {
                "${run[@]}" apt-get update -qq
                # One by one, so that a package this system does not have costs only itself.
                for package in $missing; do "${install[@]}" "$package"; done
            }
        } >"$results/apt.log" 2>&1
    fi
    for package in $(missing_tools); do
        note "NOT INSTALLED: $package; the tests that need it are skipped"
    done
}

# Unpacked instead of installed, because Debian's package would start a server.
unpack_prometheus() {
    local directory=$PWD/artifacts/prometheus
    PATH=$PATH:$directory/usr/bin
    if ! command -v prometheus >/dev/null; then
        mkdir -p "$directory"
        (cd "$directory" && apt-get download prometheus && dpkg --extract prometheus_*.deb .) >"$results/prometheus.log" 2>&1 ||
            note "NOT INSTALLED: prometheus; the tests that need it are skipped"
    fi
}

# ---- Build and checks ----

# Runs a check of the whole tree: its output is shown only when it fails, and its failure counts as a failed test.
check() {
    local name=$1 log="$results/$1.log" started=$SECONDS
    shift
    if timeout --kill-after=10 600 "$@" >"$log" 2>&1; then
        note "ok      $name ($((SECONDS - started)) s)"
        return 0
    fi
    broken=$((broken + 1))
    note "FAILED  $name ($((SECONDS - started)) s)"
    tail -n 60 "$log"
    return 1
}

finish() {
    if [ "${CI:-}" = true ]; then timeout 60 dotnet build-server shutdown >/dev/null 2>&1; fi
    printf '\n%d passed, %d failed' "$1" "$2"
    [ "$3" -gt 0 ] && printf ', %d skipped' "$3"
    printf '\n'
    [ "$2" -eq 0 ] && [ "$1" -gt 0 ]
    exit
}

if ! command -v dotnet >/dev/null; then
    echo "The .NET 10 SDK is needed: https://dotnet.microsoft.com/download"
    finish 0 1 0
fi

install_tools
unpack_prometheus
# Twice, because a package source may be out of reach for a moment.
check restore bash -c 'dotnet restore Barnabas.slnx || dotnet restore Barnabas.slnx' || finish 0 "$broken" 0
# Optimized, which the simulations need, but with the assertions of a debug build.
check build dotnet build Barnabas.slnx --no-restore --configuration "$configuration" --verbosity quiet -p:Analyze=true -p:Optimize=true || finish 0 "$broken" 0
# Pays off only for a whole run. Beside the checks, which use one core.
if [ $# -eq 0 ]; then
    timeout --kill-after=10 600 tests/precompile/precompile.sh "$flavour" >"$results/precompile.log" 2>&1 ||
        note "not compiled ahead of time, so the tests take longer: see $results/precompile.log" &
fi
# The build has checked the style; loading the solution once more for the rest would take two minutes.
check format dotnet format whitespace --folder . --include benchmarks/ samples/ src/ tests/ tools/ --verify-no-changes
if [ -d protocol ]; then
    check generated-code dotnet run --project tools/Barnabas.Protocol.Generator --no-build --configuration "$configuration" -- --check
fi
wait

# ---- Tests ----

# Temporary files are in memory, if 4 GiB are free there and programs may run from there.
on_disk=${TMPDIR:-/tmp}
in_memory=$on_disk
if scratch=$(mktemp -d /dev/shm/barnabas.XXXX 2>/dev/null); then
    trap 'rm -rf "$scratch"' EXIT
    install -m 755 /dev/null "$scratch/probe"
    if [ -x "$scratch/probe" ] && [ "$(df -Pk "$scratch" | awk 'END { print $4 }')" -ge $((4 << 20)) ]; then in_memory=$scratch; fi
fi

# run_project PROJECT LOG SECONDS [runner's arguments]. A crash or the time limit leaves a log without a summary.
run_project() {
    local project=$1 log=$2 seconds=$3 temporary=$in_memory
    shift 3
    # These are about files, and keep a real disk.
    case $project in *.Storage.* | *.Broker.* | *.Testing.*) temporary=$on_disk ;; esac
    local TIMEFORMAT='took %0R s; CPU %0U s user, %0S s system'
    {
        time TMPDIR=$temporary timeout --kill-after=10 "$seconds" "artifacts/bin/$project/$flavour/$project" -noColor -noLogo -result-xml "${log%.log}.xml" "$@"
    } >"$log" 2>&1
    echo "exit code $?" >>"$log"
}

# "passed failed skipped" of a log. A run that ends badly has at least one failure, whatever its summary says.
count() {
    awk '
        /^exit code / { code = $3 }
        / Total: .* Failed: / {
            for (i = 1; i < NF; i++) { value = $(i + 1); sub(",", "", value); n[$i] = value }
            seen = 1
        }
        END {
            if (!seen) { print "0 1 0"; exit }
            failed = n["Failed:"] + n["Errors:"]
            if (!failed && code) failed = 1
            print n["Total:"] - n["Failed:"] - n["Skipped:"] - n["Run:"], failed, n["Skipped:"] + 0
        }' "$1"
}

# The failed tests of a log, as "times method": a theory fails once for each row.
failed_methods() {
    sed -nE 's/^ +([^ (<]+).* \[FAIL\]$/\1/p' "$1" | sort | uniq -c
}

show_failures() {
    if grep -q ' Total: .* Failed: ' "$1"; then
        # A failed test begins with its name and [FAIL]; what it says is indented below.
        awk '/\[FAIL\]/ { on = 1 } /\[SKIP\]|^ *Finished:/ { on = 0 } on' "$1" | head -n 400
    else
        echo "    no tests, or no summary of them: a crash, or the time limit"
        tail -n 60 "$1"
    fi
}

projects=()
# The longest begin first, or one of them would end alone.
for directory in tests/*.{Interop,Tools,Console,Broker,Integration,ZooKeeper,Packages}.Tests tests/*.Tests; do
    project=${directory#tests/}
    [[ -d $directory && " ${projects[*]} " != *" $project "* ]] || continue
    if [ $# -gt 0 ]; then
        wanted=
        for part; do [[ $project == *"$part"* ]] && wanted=1; done
        [ -n "$wanted" ] || continue
    fi
    projects+=("$project")
done

total_passed=0 total_failed=$broken total_skipped=0
declare -A running=()

# What failed, to run again: "project method times", or "project * failures" if no test can be blamed for all of them.
again=()

# record PROJECT LOG: adds the results to the totals, and the failures to what runs again.
record() {
    local project=$1 log=$2 passed failed skipped times method named=0 methods=()
    read -r passed failed skipped < <(count "$log")
    total_passed=$((total_passed + passed)) total_failed=$((total_failed + failed)) total_skipped=$((total_skipped + skipped))
    if [ "$failed" -eq 0 ]; then
        note "ok      $project: $passed passed, $skipped skipped ($(sed -n 's/^took //p' "$log"))"
    else
        note "FAILED  $project: $passed passed, $failed failed, $skipped skipped"
        show_failures "$log"
        while read -r times method; do
            named=$((named + times))
            methods+=("$project $method $times")
        done < <(failed_methods "$log")
        if [ "$named" -eq "$failed" ]; then again+=("${methods[@]}"); else again+=("$project * $failed"); fi
    fi
    grep -A1 '\[SKIP\]' "$log" | grep -v '\[SKIP\]\|^--' | sed 's/^ */        skipped: /' | sort | uniq -c | sort -rn | head -n 20
}

report_finished() {
    local pid project
    for pid in "${!running[@]}"; do
        kill -0 "$pid" 2>/dev/null && continue
        project=${running[$pid]}
        unset "running[$pid]"
        wait "$pid"
        record "$project" "$results/$project.log"
    done
}

for project in "${projects[@]}"; do
    while [ ${#running[@]} -ge "$at_a_time" ]; do
        wait -n 2>/dev/null
        report_finished
    done
    run_project "$project" "$results/$project.log" "$limit" &
    running[$!]=$project
done
while [ ${#running[@]} -gt 0 ]; do
    wait -n 2>/dev/null
    report_finished
done

# ---- Once more, alone ----

# Ends with the third failure that repeats itself, for then it is no accident, and when the time is over.
flaky=() repeated=0 next=0 until=$((SECONDS + limit))
declare -A restarted=()
while [ "$next" -lt ${#again[@]} ]; do
    left=$((until - SECONDS))
    if [ "$repeated" -ge 3 ] || [ "$left" -le 0 ]; then
        note "not run again: the other $((${#again[@]} - next))"
        break
    fi
    read -r project method times <<<"${again[next]}"
    next=$((next + 1))
    log="$results/$project.again-$next.log"
    if [ "$method" != '*' ]; then
        run_project "$project" "$log" "$left" -method "$method"
        read -r passed failed _ < <(count "$log")
        if [ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]; then
            total_passed=$((total_passed + times)) total_failed=$((total_failed - times))
            flaky+=("$method")
        else
            repeated=$((repeated + 1))
            note "FAILED  again, alone: $method"
        fi
    elif [ -z "${restarted[$project]:-}" ]; then
        restarted[$project]=1
        note "again   $project"
        read -r passed failed skipped < <(count "$results/$project.log")
        total_passed=$((total_passed - passed)) total_failed=$((total_failed - failed)) total_skipped=$((total_skipped - skipped))
        run_project "$project" "$log" "$left"
        record "$project" "$log"
        [[ ${again[-1]} == "$project * "* && ${#again[@]} -gt next ]] || flaky+=("$project: a crash, the time limit, or a failure outside its tests")
    else
        repeated=$((repeated + 1))
    fi
done

if [ ${#flaky[@]} -gt 0 ]; then
    printf '\nFailed, and passed when run again alone:\n'
    printf 'FLAKY   %s\n' "${flaky[@]}"
fi
finish "$total_passed" "$total_failed" "$total_skipped"
