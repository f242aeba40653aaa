# Sourced by the scripts beside it: sets root and built, and builds the executable if its sources are newer than the last build. The build may not be
# compiled ahead of time yet; a script that needs that runs build.sh first.
# This runs before every tool, so it avoids starting programs: each takes milliseconds.
. "${BASH_SOURCE[0]%/*}/current-build.sh"

if [ -d "$root/src" ]; then
    if is_stale; then
        "$root/bin/build.sh" --plain || exit
        read_stamp
    fi
    if [ "$built_as" = plain ]; then
        # In a process group of its own, so that Ctrl-C for the broker does not reach it. It exits at once if another one is at work.
        (
            set -m
            nohup nice "$root/bin/build.sh" --background </dev/null >/dev/null 2>&1 &
        )
    fi
else
    # An installed copy has no sources (packaging/install.sh).
    built=$root/libs built_with=
fi

if [ -z "${DOTNET_ROOT:-}" ]; then
    DOTNET_ROOT=$built_with
    if [ ! -x "$DOTNET_ROOT/dotnet" ]; then DOTNET_ROOT=$(dotnet_root); fi
    if [ -n "$DOTNET_ROOT" ]; then export DOTNET_ROOT; fi
fi
