#!/usr/bin/env bash
# Starts a broker in the foreground; builds it first when its sources are newer than what was built.
set -euo pipefail

if [ $# -lt 1 ] || [[ $1 == --help ]]; then
    echo "usage: $0 [-daemon] server.properties [--override key=value]..." >&2
    exit 1
fi

self=$(readlink -f "${BASH_SOURCE[0]}")
. "${self%/*}/build-if-stale.sh"
. "${self%/*}/start-server.sh"
start_server server kafkaServer.out 'Barnabas listens on' "$@"
