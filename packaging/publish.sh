#!/usr/bin/env bash
# Publishes one program, self-contained, for one platform. Its libraries are the same for every platform, so they must be built already; their
# files are only read, and other programs may use them meanwhile. Prints the directory of NuGet's packages.
# Usage: packaging/publish.sh PROJECT_DIRECTORY RID CONFIGURATION OUTPUT [FLAG OF dotnet publish]...
set -euo pipefail

if [ $# -lt 4 ]; then
    sed -n '/^# Usage/s/^# //p' "${BASH_SOURCE[0]}" >&2
    exit 1
fi

project=$(cd "$1" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
dotnet publish "$project" --runtime "$2" --self-contained --configuration "$3" --output "$4" --no-dependencies --nologo --verbosity quiet \
    -p:IsolatedProject="${project##*/}" -p:IsolatedArtifactsPath="$work" -p:BuildProjectReferences=false -p:DisableTransitiveFrameworkReferenceDownloads=true \
    -p:Optimize=true -p:PublishDocumentationFiles=false -getProperty:NuGetPackageRoot "${@:5}"
