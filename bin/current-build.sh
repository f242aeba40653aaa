# Sourced by build.sh and build-if-stale.sh: sets root, and tells which build is the current one and whether the sources have changed since.
root=$(CDPATH= cd "${BASH_SOURCE[0]%/*}/.." && pwd)
. "$root/bin/find-runtime.sh"
builds=$root/artifacts/server-builds
# Names the current build, and has the time at which that build began.
stamp=$root/artifacts/server.stamp

# Sets built (a directory that never changes), built_with (the directory of .NET) and built_as: plain, compiled (ahead of time) or uncompilable.
read_stamp() {
    local name=
    built_with= built_as=
    if [ -s "$stamp" ]; then { read -r built_with && read -r name built_as || true; } <"$stamp"; fi
    built=$builds/$name
}

# sources_newer_than FILE ACTION...: directories count too, because a deleted file changes its directory's time.
sources_newer_than() {
    find "$root/src" "$root/protocol" "$root/tools/Barnabas.Protocol.Generator/Schemas" "$root"/Directory.* "$root/global.json" "$root/version.txt" \
        ! -name '*.md' -newer "$@"
}

changed_since() { [ -n "$(sources_newer_than "$1" -print -quit)" ]; }

# Leaves the variables of read_stamp set. The stamp is read last, so they never describe an older build than the one that was checked.
is_stale() {
    local changed=
    if [ ! -e "$stamp" ] || changed_since "$stamp"; then changed=1; fi
    read_stamp
    [ -n "$changed" ] || [ ! -x "$built/barnabas" ]
}
