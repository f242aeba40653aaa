#!/usr/bin/env bash
# Compiles the executable's assemblies ahead of time (ReadyToRun), and replaces their copies beside the executable and the tests. Otherwise each of some hundred
# processes compiles the same methods. Plain and compiled assemblies work in any mix, and the next build puts the plain ones back.
# Usage: tests/runner/precompile.sh debug|release
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

export flavour=$1 cache=artifacts/precompiled/$1 built=artifacts/bin/Barnabas.Cli/$1 crossgen framework
crossgen=$(dotnet msbuild tests/runner/Crossgen.csproj -restore -target:Locate -getProperty:Crossgen)
framework=$(dotnet --list-runtimes | sed -nE 's/^Microsoft\.NETCore\.App (11\.[^ ]+) \[(.*)\]$/\2\/\1/p' | tail -n 1)
mkdir -p "$cache"/{plain,compiled}

precompile() {
    local name=${1##*/} copy
    local plain=$cache/plain/$name compiled=$cache/compiled/$name
    if ! cmp -s "$1" "$plain" && ! cmp -s "$1" "$compiled"; then
        rm -f "$plain"
        "$crossgen" "$1" --out "$compiled" --optimize --parallelism 1 --reference "$built/*.dll" --reference "$framework/*.dll"
        cp "$1" "$plain"
    fi
    # Not in the libraries' own directories: packages are packed from there.
    for copy in artifacts/bin/{Barnabas.Cli,Barnabas.Copier,*.Tests}/"$flavour/$name"; do
        if cmp -s "$copy" "$plain"; then
            # By renaming, because another compiler may be reading it.
            cp "$compiled" "$copy.new"
            mv "$copy.new" "$copy"
        fi
    done
}
export -f precompile

ls -S "$built"/{barnabas,Barnabas.*,System.CommandLine}.dll | xargs -n 1 -P "$(getconf _NPROCESSORS_ONLN)" bash -euc 'precompile "$0"'
