#!/usr/bin/env bash
# Builds the executable if its sources have changed (docs/decisions/0008-start-of-the-tools.md).
# Usage: bin/build.sh    waits until the build is compiled ahead of time, and prints its directory
# The other scripts call it with --plain, which skips the compilation ahead of time, and then with --background, which catches up on it.
#
# Every build gets a directory of its own, because a running broker loads assemblies lazily. Renaming the stamp makes a complete build the current one.
set -euo pipefail
self=$(readlink -f "${BASH_SOURCE[0]}")
. "${self%/*}/current-build.sh"
cd "$root"

mode=${1:-}
# Apart from the solution's intermediate files, because the solution may be built at the same time.
work=$root/artifacts/server-build
log=$root/artifacts/server.log
# Has the time at which the last publish began, and exists for as long as that publish's intermediate files cannot be trusted.
unfinished=$work/unfinished
compiler_pipe=barnabas-build-$$-$RANDOM
job=

has_work() {
    case $mode in
        --plain) is_stale ;;
        --background) ! is_stale && [ "$built_as" = plain ] ;;
        *) is_stale || [ "$built_as" != compiled ] ;;
    esac
}

# The kernel releases this lock however its holder exits. macOS has no flock, but it has Perl.
try_lock() {
    if command -v flock >/dev/null; then
        flock -n 8
    elif command -v perl >/dev/null; then
        perl -e 'flock(STDIN, 6) or exit 1' <&8
    fi
}

# Fails if there is nothing to do. Polls, because the build that it waits for may be ready long before the lock is free again.
wait_for_turn() {
    local told=
    has_work || return 1
    mkdir -p "$builds" "$work" || exit
    exec 8<>"$root/artifacts/server.lock" || exit
    until try_lock; do
        [ "$mode" != --background ] || return 1
        [ -n "$told" ] || echo "Waiting for another build; its log is $log" >&2
        told=1
        sleep 0.3
        has_work || return 1
    done
    has_work
}

# stop_job SIGNAL: stops the job's process group, which includes its compiler server and no other.
stop_job() {
    [ -n "$job" ] || return 0
    { kill "-$1" -- "-$job" && wait "$job"; } 2>/dev/null || true
    job=
    rm -f "/tmp/$compiler_pipe"
}

run_dotnet() {
    # The compiler's own code runs too briefly to repay profiling. Documentation, analysis and source links do not change what the executable does,
    # and with the commit in its version every project would be compiled again after every commit.
    # PublishDir is relative to the project, because the SDK cannot publish to a path with an apostrophe.
    DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=1000 DOTNET_gcConcurrent=0 DOTNET_EnableWriteXorExecute=0 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0 \
        DOTNET_CLI_USE_MSBUILD_SERVER=0 \
        dotnet publish src/Barnabas.Cli --configuration Release --use-current-runtime --self-contained false --nologo --verbosity minimal -tl:off \
        -p:IsServerBuild=true -p:PublishDir=../../artifacts/server-build/output/ -nodeReuse:false -p:UseSharedCompilation=true -p:SharedCompilationId="$compiler_pipe" \
        -p:GenerateDocumentationFile=false -p:EnableNETAnalyzers=false -p:EnforceCodeStyleInBuild=false -p:Features=run-nullable-analysis=never \
        -p:EnableSourceLink=false -p:EmbedUntrackedSources=false -p:IncludeSourceRevisionInInformationalVersion=false -p:NuGetAudit=false -p:PublishReadyToRun="$1"
}

# Prints a line for each project that the log has reported since the last call.
show_progress() {
    local line project
    while IFS= read -r line <&7; do
        line=$partial_line$line partial_line=
        case $line in
            *' -> '*.dll)
                project=${line%% -> *}
                printf '%5d s  %s\n' "$SECONDS" "${project##* }" >&2
                if [ "$1" = true ] && [[ $project == *Barnabas.Cli ]]; then echo "Compiling ahead of time..." >&2; fi
                ;;
        esac
    done
    partial_line=$partial_line$line
}

# publish true|false: builds into $work/output, ahead of time or not.
publish() {
    local status=0 partial_line=
    # MSBuild would take a half-written file for up to date, and also one whose source was saved while it was being compiled.
    if [ -e "$unfinished" ]; then find "$work" -type f -newer "$unfinished" -delete || exit; fi
    rm -rf "$work/output" || exit
    : >"$log" && touch "$unfinished" || exit
    exec 7<"$log"

    # The subshell keeps the lock even if this script is killed. The compiler server must not inherit it.
    set -m
    (
        run_dotnet "$1" 7<&- 8>&-
        exit
    ) </dev/null >>"$log" 2>&1 &
    job=$!
    set +m
    while kill -0 "$job" 2>/dev/null; do
        # The next script needs the lock for the new sources.
        if [ "$mode" = --background ] && is_stale; then exit 0; fi
        show_progress "$1"
        sleep 0.3
    done
    wait "$job" || status=$?
    stop_job TERM
    show_progress "$1"

    # A signal says nothing about the sources, so the next script tries again.
    if [ "$status" -gt 128 ]; then
        echo "The build was killed by signal $((status - 128))." >&2
        exit "$status"
    fi
    changed_since "$unfinished" || rm "$unfinished"
    return "$status"
}

# write_stamp DIRECTORY STATE
write_stamp() {
    printf '%s\n%s %s\n' "$(dotnet_root)" "${1##*/}" "$2" >"$stamp.new"
    touch -r "$stamp.began" "$stamp.new"
    mv -f "$stamp.new" "$stamp"
}

# A script may have read the stamp and not yet started the executable, so a build also stays for ten minutes after it was replaced.
remove_unused_builds() {
    local running old
    running=$(ps -A -ww -o args= 2>/dev/null || true; ls -l /proc/[0-9]*/exe 2>/dev/null || true)
    [ -n "$running" ] || return 0
    find "$builds" -mindepth 1 -maxdepth 1 -mmin +10 | while IFS= read -r old; do
        if [ "$old" != "$built" ] && [[ $running != *"/${old##*/}/"* ]]; then rm -rf "$old"; fi
    done
}

# make_current STATE: makes $work/output the current build.
make_current() {
    local directory=$builds/$(date +%Y%m%d-%H%M%S)-$$ link=$root/artifacts/server
    mv "$work/output" "$directory"
    if [ -d "$built" ]; then touch "$built"; fi
    [ -L "$link" ] || rm -rf "$link"
    ln -sfn "${directory#"$root/artifacts/"}" "$link"
    # Last, because a waiting script goes on as soon as it sees the stamp.
    write_stamp "$directory" "$1"
    read_stamp
    remove_unused_builds
}

build_plain() {
    publish false || { cat "$log" >&2; exit 1; }
    make_current "$1"
}

build() {
    if ! command -v dotnet >/dev/null; then
        echo "The .NET SDK 11 or later is needed to build the broker: https://dotnet.microsoft.com/download" >&2
        exit 1
    fi
    if [ "$mode" = --background ]; then
        # With the time of the plain build, so that any change since then makes the result stale.
        touch -r "$stamp" "$stamp.began"
        if publish true; then
            is_stale || make_current compiled
        else
            write_stamp "$built" uncompilable
        fi
        return
    fi

    echo "Building the broker and the tools (only when sources changed)..." >&2
    # A source from the future, such as one from a ZIP file of another time zone, would make every build stale.
    touch "$stamp.began"
    sources_newer_than "$stamp.began" -exec touch {} +
    touch "$stamp.began"
    if [ "$mode" = --plain ]; then
        build_plain plain
        echo "Built. Starts get faster once the compilation ahead of time has finished in the background." >&2
    elif publish true; then
        make_current compiled
    else
        cat "$log" >&2
        echo "The build ahead of time (ReadyToRun) failed; building without it: the start will be slower." >&2
        build_plain uncompilable
    fi
}

case $mode in
    '' | --plain) ;;
    --background)
        # The caller may be waiting for the end of a pipe that it passed on.
        for descriptor in /dev/fd/*; do
            descriptor=${descriptor##*/}
            if [[ $descriptor != *[!0-9]* ]] && [ "$descriptor" -gt 2 ] && [ "$descriptor" -ne 255 ]; then eval "exec $descriptor>&-"; fi
        done
        ;;
    *)
        sed -n '/^# Usage/s/^# //p' "$self" >&2
        exit 1
        ;;
esac

trap 'job=${job:-$(jobs -p)}; stop_job KILL' EXIT
if wait_for_turn; then build; fi
if [ -z "$mode" ]; then echo "$built"; fi
