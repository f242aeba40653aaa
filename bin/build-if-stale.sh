# Sourced by the scripts beside it: sets root and built, and builds the executable if its sources are newer than the last build. The build may not be
# compiled ahead of time yet; a script that needs that runs build.sh first.
# This runs before every tool, so it avoids starting programs: each takes milliseconds.
. "${BASH_SOURCE[0]%/*}/current-build.sh"

# A server can be stopped at once and even if the sources do not compile, unless the last build is older than the stop command.
last_build_will_do() {
    [ "${2:-}" = stop ] && [ -x "$built/barnabas" ] && [[ $(find_runtime "$built_with" && "$built/barnabas" "$1" --help 2>/dev/null) == *"  stop "* ]]
}

if [ -d "$root/src" ]; then
    if is_stale && ! last_build_will_do "${1:-}" "${2:-}"; then
        # Through bash, because the files of a ZIP download may lack their run bits.
        "$BASH" "$root/bin/build.sh" --plain || exit
        read_stamp
    fi
    if [ "$built_as" = plain ]; then
        # In a process group of its own, so that Ctrl-C for the broker does not reach it. It exits at once if another one is at work.
        (
            set -m
            nohup nice "$BASH" "$root/bin/build.sh" --background </dev/null >/dev/null 2>&1 &
        )
    fi
    find_runtime "$built_with"
else
    # An archive or an installed copy has no sources. An archive also has its own runtime, or is native.
    built=$root/libs
    if [ -e "$built/barnabas.dll" ] && [ ! -e "$built/System.Private.CoreLib.dll" ]; then find_runtime; fi
fi
