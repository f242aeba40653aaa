#!/usr/bin/env bash
# Installs Barnabas into a directory that is laid out as Apache Kafka's: bin/, config/ and libs/. What is there runs without this checkout and without
# the SDK, on the .NET 11 runtime. A configuration that is there already stays.
# Usage: packaging/install.sh DIRECTORY    for example: sudo packaging/install.sh /opt/barnabas
set -euo pipefail

if [ $# -ne 1 ] || [[ $1 == -* ]]; then
    sed -n '/^# Usage/s/^# //p' "${BASH_SOURCE[0]}" >&2
    exit 1
fi

self=$(readlink -f "${BASH_SOURCE[0]}")
root=$(cd "${self%/*}/.." && pwd)
built=$("$BASH" "$root/bin/build.sh")

mkdir -p "$1/bin" "$1/config"
rm -rf "$1/libs.new"
cp -R "$built" "$1/libs.new"
rm -rf "$1/libs"
mv "$1/libs.new" "$1/libs"
cp "$root"/bin/*.sh "$root/bin/barnabas" "$1/bin/"
rm "$1/bin/build.sh"
# The files of a ZIP download may lack their run bits.
chmod a+x "$1"/bin/{kafka,zookeeper}-*.sh "$1/bin/barnabas"
cp "$root/LICENSE" "$root/packaging/NOTICE" "$1/"
cp "$root/config/grafana-dashboard.json" "$1/config/"
[ -e "$1/config/server.properties" ] || cp "$root/config/server.properties" "$1/config/"
[ -e "$1/config/zookeeper.properties" ] || cp "$root/config/zookeeper.properties" "$1/config/"
echo "Installed in $1. Start a broker with $1/bin/kafka-server-start.sh $1/config/server.properties" >&2
