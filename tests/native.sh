#!/usr/bin/env bash
# Compiles the native executable for Linux x64, and runs the end-to-end and interoperability tests against it.
# Usage: tests/native.sh [FLAG OF test.sh]...
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

export BARNABAS_STRICT=1
home=$PWD/artifacts/native-tests
rm -rf "$home"
archive=$(packaging/archive.sh --native --output "$home" linux-x64)
tar -xzf "$archive" --strip-components 1 -C "$home"
BARNABAS_EXECUTABLE=$home/libs/barnabas exec ./test.sh --all "$@" Interop EndToEnd
