#!/usr/bin/env bash
# Builds archives in Apache Kafka's layout that run without .NET, and prints their paths (docs/operate/install.md).
#
# Usage: packaging/archive.sh [FLAG]... [RID]...
#
#   RID                   linux-x64, linux-arm64, linux-musl-x64, win-x64 or osx-arm64; without any, all five
#   --native              one native executable, for one RID: this machine's. It needs a C linker, and takes minutes
#   --output DIRECTORY    default: artifacts/archives
#   --configuration NAME  default: Release
#   --no-build            takes the libraries as they were last built in that configuration
#   --quick               skips the compilation ahead of time (ReadyToRun) and compresses less: for tests

set -euo pipefail
unset CDPATH
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

usage() { sed -n '2,/^$/s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; }
fail() { echo "$*" >&2; exit 1; }

output=$root/artifacts/archives configuration=Release build=true precompile=true native=false level=6 rids=
while [ $# -gt 0 ]; do
    case $1 in
        --output) output=${2:?needs a directory after --output}; shift ;;
        --configuration) configuration=${2:?needs a name after --configuration}; shift ;;
        --native) native=true ;;
        --no-build) build=false ;;
        --quick) precompile=false level=1 ;;
        -h | --help) usage; exit 0 ;;
        linux-* | win-* | osx-*) rids="$rids $1" ;;
        *) fail "Unknown argument $1."$'\n'"$(usage)" ;;
    esac
    shift
done
if $native && [[ -z $rids || $rids == " "*" "* ]]; then fail "--native needs one RID, that of this machine, such as linux-x64."; fi
rids=${rids:-linux-x64 linux-arm64 linux-musl-x64 win-x64 osx-arm64}

command -v dotnet >/dev/null || fail "The .NET 11 SDK is needed: https://dotnet.microsoft.com/download"
if [[ $rids == *win-* ]]; then command -v zip >/dev/null || fail "The archive for Windows needs the program zip."; fi

# runtime_packs RID NUGET_PACKAGES: such as microsoft.netcore.app.runtime.linux-x64/11.0.0.
runtime_packs() {
    local pack
    if $native; then
        for pack in microsoft.netcore.app.runtime.nativeaot microsoft.aspnetcore.app.runtime; do
            (cd "$2" && printf '%s\n' "$pack.$1"/11.* | tail -n 1)
        done
    else
        sed -n 's/.*"runtimepack\.\([^"]*\/[^"]*\)".*/\1/p' "$1/libs/barnabas.deps.json" | tr '[:upper:]' '[:lower:]' | sort -u
    fi
}

# lay_out RID NUGET_PACKAGES: adds everything but libs/.
lay_out() {
    local pack name
    mkdir "$1/bin" "$1/licenses"
    cp -R "$root"/bin/*.sh "$root/bin/barnabas" "$root/bin/windows" "$1/bin/"
    rm "$1/bin/build.sh"
    cp -R "$root/config" "$root/LICENSE" "$root/packaging/NOTICE" "$1/"
    cp "$root/src/Barnabas.Console/Bundle/licenses.txt" "$1/licenses/console.txt"
    # Each has a license and a file of notices, spelled in several ways.
    for pack in $(runtime_packs "$@"); do
        name=${pack%%.runtime.*}
        cat "$2/$pack"/LICENSE.[tT][xX][tT] "$2/$pack"/THIRD-PARTY-NOTICES.[tT][xX][tT] >"$1/licenses/$name.txt"
    done
    # NuGet unpacks every file as executable, and some for the owner only.
    find "$1/libs" -type f ! -name barnabas ! -name createdump -exec chmod a-x {} +
    chmod -R u+w,go-w,a+rX "$1"
}

# compress NAME RID: in the current directory; prints the name of the archive.
compress() {
    if [[ $2 == win-* ]]; then
        zip -qr -$level "$1.zip" "$1" && echo "$1.zip"
    else
        # Unpacked by root, the files would otherwise belong to the builder's user id.
        local owner=(--owner=0 --group=0)
        if [[ $(tar --version) == bsdtar* ]]; then owner=(--uid 0 --gid 0); fi
        tar "${owner[@]}" --numeric-owner -cf - "$1" | gzip -$level >"$1.tar.gz" && echo "$1.tar.gz"
    fi
}

mkdir -p "$output"
output=$(cd "$output" && pwd)
work=$(mktemp -d "$output/.unfinished-XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"

if $build; then
    echo "Building the libraries..." >&2
    (cd "$root" && dotnet build src/Barnabas.Cli --configuration "$configuration" --nologo --verbosity quiet >&2)
fi

flags=("-p:PublishReadyToRun=$precompile")
if $native; then flags=(-p:PublishAot=true -p:DebugType=none); fi

for rid in $rids; do
    echo "Publishing for $rid..." >&2
    packages=$(cd "$root" && packaging/publish.sh src/Barnabas.Cli "$rid" "$configuration" "$work/$rid/libs" "${flags[@]}") || fail "$packages"
    if $native; then
        find "$rid/libs" -mindepth 1 ! -name barnabas ! -name barnabas.exe -delete
        name=barnabas-$("$rid/libs/barnabas" --version | grep -oE '[0-9]+(\.[0-9]+)+' | sed -n 1p)-$rid-native
    else
        name=barnabas-$(sed -n 's/.*"Barnabas\.Version": "\(.*\)".*/\1/p' "$rid/libs/barnabas.runtimeconfig.json")-$rid
    fi
    lay_out "$rid" "${packages%$'\r'}"
    mv "$rid" "$name"
    result=$(compress "$name" "$rid")
    mv "$result" "$output/"
    rm -rf "$name"
    echo "$output/$result"
done
