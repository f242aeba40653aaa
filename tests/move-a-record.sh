#!/usr/bin/env bash
# Writes a record to the new broker on localhost:9092, and reads it back. With --start, it also starts and stops the broker.
# Usage: tests/move-a-record.sh [--start] COMMAND...    for example: tests/move-a-record.sh --start bin/barnabas
set -euo pipefail

if [ "$1" = --start ]; then
    shift
    # A clone builds here, which takes longer than the wait below.
    "$@" --version
    "$@" server start &
    trap 'kill $! && wait' EXIT
fi

topic=(--bootstrap-server localhost:9092 --topic greetings)
for attempt in {1..60}; do
    if "$@" topics "${topic[@]}" --create; then break; fi
    [[ $attempt -lt 60 && $SECONDS -lt 900 ]] || exit 1
    sleep 1
done
echo hello | "$@" console-producer "${topic[@]}"
"$@" console-consumer "${topic[@]}" --from-beginning --max-messages 1 --timeout-ms 60000 | grep '^hello'
