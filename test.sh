#!/usr/bin/env bash
# Builds and tests Barnabas. The last line is "N passed, N failed", and ", N skipped" if any were.
#
# Usage: ./test.sh [--sdk | --all | --storm | --storm=NAME,...] [--install] [part of a test project's name | CLASS | CLASS.METHOD]...
#
#   (no flag)     the cheap tests of the broker, the client, the tools and the layers below them; with names, all tests of those projects, classes and methods
#   --sdk         all tests that need only the .NET SDK. Like the flags below, it checks nullability and XML comments, and fails on a warning
#   --all         also analyzers and formatting, other clients, Apache Kafka, the browser, packages, and processes that are killed
#   --storm       like --all, with the long runs: more seeds, more kills, every mix with Apache Kafka's nodes, Kubernetes, the image
#   --storm=NAME  one part of the storm, without analyzers and formatting. One more line follows, which says what was skipped and why.
#                 Several parts, separated by commas, share one build and run in turn
#   --install     installs the packages of Debian, conda-forge and npm that the run needs; without it, missing ones are only listed
#
# With BARNABAS_PORTABLE=1, Linux imitates macOS: the product does without Linux's system calls and libraries, and TLS ends at 1.2.
#
# Examples: ./test.sh Storage Broker      ./test.sh ConfigTableTests      ./test.sh --all Interop      ./test.sh --storm=simulations,storage

# Not "set -u": the bash of macOS takes an empty array for an unset one.
set -o pipefail
unset CDPATH
cd "$(dirname "${BASH_SOURCE[0]}")"
exec </dev/null

source tests/runner/storm.sh

usage() {
    sed -n '2,/^$/s/^# \{0,1\}//p' test.sh
    printf '\nThe parts of the storm:\n'
    storm_parts | xargs -n 8 echo '   '
}

refuse() {
    { echo "$*"; usage; } >&2
    exit 2
}

tier=quick only_cheap=1 is_strict= install= parts=() names=()
for argument; do
    case $argument in
        --sdk) only_cheap= is_strict=1 ;;
        --all) [ $tier = storm ] || tier=all ;;
        --storm) tier=storm ;;
        --storm=*)
            tier=storm
            choose_parts "${argument#*=}"
            ;;
        --install) install=1 ;;
        -h | --help) usage; exit 0 ;;
        -*) refuse "Unknown flag $argument." ;;
        *) names+=("$argument") ;;
    esac
done
if has_parts && [ ${#names[@]} -gt 0 ]; then refuse "Name either parts of the storm or projects."; fi
if [[ $tier != quick || ${#names[@]} -gt 0 ]]; then only_cheap=; fi

# No build process outlives this script, but for the compiler's server, which ends by itself, and at once on a build server.
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 NO_COLOR=1 MSBUILDDISABLENODEREUSE=1
# Many short-lived processes share few cores here, so spinning, profiling and background collections only take time from the others.
export DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0 DOTNET_TieredPGO=0 DOTNET_gcConcurrent=0
# So does optimizing a method after 30 calls (the number here is hexadecimal): docs/decisions/0032-cost-of-the-tests.md.
export DOTNET_TC_CallCountThreshold=1000 DOTNET_EnableWriteXorExecute=0
configuration=${CONFIGURATION:-Debug}
flavour=$(echo "$configuration" | tr '[:upper:]' '[:lower:]')
results=artifacts/test-results
began=$SECONDS
total_passed=0 total_failed=0 total_skipped=0

note() { printf '[%4ds] %s\n' $((SECONDS - began)) "$*"; }

# within SECONDS COMMAND...: without a limit where there is no "timeout", as on macOS.
within() {
    if command -v timeout >/dev/null; then timeout --kill-after=10 "$@"; else "${@:2}"; fi
}

finish() {
    if [ "$CI" = true ]; then within 60 dotnet build-server shutdown >/dev/null 2>&1; fi
    printf '\n%d passed, %d failed' "$total_passed" "$total_failed"
    [ "$total_skipped" -gt 0 ] && printf ', %d skipped' "$total_skipped"
    printf '\n'
    if has_parts && [ ${#projects[@]} -gt 0 ]; then show_skips_of_part; fi
    [ "$total_failed" -eq 0 ] && [ "$total_passed" -gt 0 ]
    exit
}

# Counts as a failed test, and ends the run.
give_up() {
    echo "$*"
    total_failed=$((total_failed + 1))
    finish
}

run_tests() {
    run_projects
    run_failures_again
    show_slowest "$results"/*.Tests.xml
    summarize_failures
    # The first tier runs on any system, and skips what belongs to another system or to a higher tier.
    if [[ $CI == true && $tier != quick ]]; then refuse_unlisted_skips; fi
}

source bin/find-runtime.sh
source tests/runner/selection.sh
source tests/runner/system-packages.sh
source tests/runner/conda-packages.sh
source tests/runner/npm-packages.sh
source tests/runner/build.sh
source tests/runner/logs.sh
source tests/runner/run.sh

command -v dotnet >/dev/null || give_up "The .NET SDK 11 or later is needed: https://dotnet.microsoft.com/download"
find_runtime
mkdir -p "$results"
rm -f "$results"/*.{log,xml}
select_projects

if [ $tier != quick ]; then
    export BARNABAS_ALL=1
    is_strict=1
    provide_system_packages
    provide_conda_packages
    provide_npm_packages
fi
# Exported, so that it also holds for the builds that tests start.
if [ -n "$is_strict" ]; then export BARNABAS_STRICT=1; fi
if [ $tier = storm ]; then export BARNABAS_STORM=1; fi
if [ "$BARNABAS_PORTABLE" = 1 ]; then export OPENSSL_CONF=$PWD/tests/runner/without-tls-1.3.cnf; fi

build
if has_parts; then
    if starts_processes; then precompile; fi
    run_parts
    exit
fi
if [ $tier != quick ]; then check_sources; fi
run_tests
if [ -n "$only_cheap" ]; then show_left_out; fi
if [ -z "$is_strict" ]; then printf '\nThis build did not check nullability, XML comments or warnings. ./test.sh --sdk checks them.\n'; fi
finish
