# Sourced by the scripts that start our executables. An executable finds .NET only in the system's default place, or through DOTNET_ROOT.

# has_runtime DIRECTORY: whether .NET 11 or later is installed there.
has_runtime() {
    local version
    [ -n "$1" ] && [ -d "$1/host/fxr" ] || return 1
    for version in "$1"/shared/Microsoft.NETCore.App/{1[1-9],[2-9][0-9]}.*; do
        if [ -d "$version" ]; then return 0; fi
    done
    return 1
}

# Prints the directory of the .NET that is on the path. It asks dotnet, because Homebrew, snap and version managers put only a launcher on the path.
dotnet_root() {
    local runtimes
    runtimes=$(dotnet --list-runtimes 2>/dev/null </dev/null) || return 0
    runtimes=${runtimes%/shared/Microsoft.NETCore.App\]*}
    runtimes=${runtimes##*Microsoft.NETCore.App }
    echo "${runtimes#* \[}"
}

# find_runtime [DIRECTORY]: exports DOTNET_ROOT, unless that variable names a usable .NET already. A usable DIRECTORY saves the start of dotnet.
find_runtime() {
    local found=${1:-}
    if has_runtime "${DOTNET_ROOT:-}"; then return 0; fi
    has_runtime "$found" || found=$(dotnet_root)
    if has_runtime "$found"; then export DOTNET_ROOT=$found; fi
}
