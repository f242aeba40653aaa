#!/usr/bin/env bash
# Builds the release that version.txt names into artifacts/release: NuGet packages with the tool, archives with checksums,
# a chart, and an image for amd64 and arm64. It publishes nothing; push.sh does. Needs Linux, the SDK, gcc, zip, Helm and buildah.
# Of the native archives it builds this machine's, and adds those that other systems have put into artifacts/native.
# The release's section of CHANGELOG.md becomes notes.md, and the release notes of the packages.
#
# Usage: packaging/release.sh [--base IMAGE] [REGISTRY]
#
#   REGISTRY      where the image and the chart will be, such as ghcr.io/OWNER; default: localhost:5000
#   --base IMAGE  replaces Microsoft's dotnet/runtime-deps. It must have both architectures, and set APP_UID

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

usage() { sed -n '2,/^$/s/^# \{0,1\}//p' packaging/release.sh; }
fail() { echo "$*" >&2; exit 1; }

registry=localhost:5000 base=mcr.microsoft.com/dotnet/runtime-deps:11.0
while [ $# -gt 0 ]; do
    case $1 in
        --base) base=${2:?needs an image after --base}; shift ;;
        -h | --help) usage; exit 0 ;;
        -*) fail "Unknown flag $1."$'\n'"$(usage)" ;;
        # An owner's name may have capitals, but an image's may not.
        *) registry=${1,,} ;;
    esac
    shift
done

version=$(<version.txt)
[[ $version =~ ^[0-9]+\.[0-9]+\.0$ ]] || fail "version.txt has $version. Only MAJOR.MINOR.0 sorts above the builds before it."
if [[ ${GITHUB_REF_TYPE:-} == tag && $GITHUB_REF_NAME != "v$version" ]]; then
    fail "The tag is $GITHUB_REF_NAME, but version.txt has $version. Correct one of them."
fi
for program in dotnet gcc zip helm buildah; do
    command -v $program >/dev/null || fail "A release needs the program $program."
done
# The same address as in the packages' READMEs: package-pages.targets.
address=$(dotnet msbuild src/Barnabas.Client -t:FindRepositoryAddress -getProperty:RepositoryUrl)
notes=$(packaging/release-notes.sh "$address")

output=$PWD/artifacts/release
work=$(mktemp -d)
images=localhost/barnabas-release-$$
trap 'rm -rf "$work"; buildah manifest rm "$images" >/dev/null 2>&1 || true' EXIT
rm -rf "$output"
mkdir -p "$output"
# For the packages (package-pages.targets) and for the release on GitHub.
printf '%s\n' "$notes" >"$output/notes.md"

export IsBarnabasRelease=true BARNABAS_STRICT=1 ContinuousIntegrationBuild=true
echo "Building the packages of $version..." >&2
dotnet pack Packages.slnf --configuration Release --output "$output/packages" --nologo --verbosity quiet
packaging/archive.sh --no-build --output "$output/archives" --native "linux-$(uname -m | sed 's/x86_64/x64/; s/aarch64/arm64/')"
if compgen -G "artifacts/native/*" >/dev/null; then cp artifacts/native/barnabas-"$version"-* "$output/archives"; fi
packaging/archive.sh --no-build --output "$output/archives"
(cd "$output/archives" && sha256sum barnabas-* >SHA256SUMS)

cp -R packaging/helm/barnabas "$work/chart"
sed -i "s|^  repository: .*|  repository: $registry/barnabas|" "$work/chart/values.yaml"
helm package "$work/chart" --version "$version" --app-version "$version" --destination "$output"

native=$(buildah pull --quiet --policy always "$base")
for target in amd64:linux-x64 arm64:linux-arm64; do
    architecture=${target%:*}
    files=$work/$architecture
    mkdir -p "$files/opt/kafka"
    tar -xpzf "$output/archives/barnabas-$version-${target#*:}.tar.gz" --strip-components 1 -C "$files/opt/kafka"
    runtime=$(buildah pull --quiet --policy always --arch "$architecture" "$base")
    # The archive takes the place of the Dockerfile's first stage. Only Docker's format has health checks.
    buildah build --platform "linux/$architecture" --manifest "$images" --format docker --isolation chroot --pull-never \
        --build-context build="$files" --build-arg NATIVE_IMAGE="$native" --build-arg RUNTIME_IMAGE="$runtime" \
        --label org.opencontainers.image.version="$version" .
done
buildah manifest push --all --format v2s2 "$images" "dir:$output/image"
echo "Release $version is in $output." >&2
