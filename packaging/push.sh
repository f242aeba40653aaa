#!/usr/bin/env bash
# Publishes the image, the chart and the packages that release.sh has built. After a failure, run it again.
# Needs the SDK, Helm, skopeo, a login at the registry that the chart names, and NUGET_API_KEY unless FEED is a directory.
# Usage: packaging/push.sh FEED    for example: packaging/push.sh https://api.nuget.org/v3/index.json
set -euo pipefail

fail() { echo "$*" >&2; exit 1; }

[[ $# -eq 1 && $1 != -* ]] || fail "$(sed -n '/^# Usage/s/^# //p' "${BASH_SOURCE[0]}")"
[[ -d $1 || -n ${NUGET_API_KEY:-} ]] || fail "$1 is not a directory, so set NUGET_API_KEY."
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
version=$(<"$root/version.txt")
release=$root/artifacts/release
chart=$release/barnabas-$version.tgz
[[ -f $chart && -f $release/image/manifest.json ]] || fail "$release has no complete $version. Run packaging/release.sh."
(cd "$release/archives" && sha256sum --check --quiet SHA256SUMS)

image=$(helm show values "$chart" | sed -n 's/^  repository: //p')
case $image in
    localhost:* | 127.0.0.1:*) tls=false plain=true ;;
    *) tls=true plain=false ;;
esac
skopeo copy --all --dest-tls-verify=$tls "dir:$release/image" "docker://$image:$version"
helm push --plain-http=$plain "$chart" "oci://${image%/*}/charts"
# Last, because nuget.org never lets a version be replaced.
dotnet nuget push "$release/packages/*.nupkg" --source "$1" --skip-duplicate ${NUGET_API_KEY:+--api-key "$NUGET_API_KEY"}
