#!/usr/bin/env bash
# Runs clients against three broker processes that are killed, paused and cut off from each other, and checks what the clients saw: docs/design/verification.md.
# Needs Linux and root, for network namespaces.
# Usage: ./verify.sh [--minutes N]    5 by default
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

[ $# -gt 0 ] || set -- --minutes 5
if [ $# -ne 2 ] || [ "$1" != --minutes ] || ! [[ $2 =~ ^[0-9]+(\.[0-9]+)?$ ]]; then
    echo "Usage: ./verify.sh [--minutes N]" >&2
    exit 2
fi

source bin/find-runtime.sh
find_runtime
project=Barnabas.Interop.Tests
configuration=${CONFIGURATION:-Release}
dotnet build "tests/$project" --configuration "$configuration" --verbosity quiet --nologo
BARNABAS_VERIFY_MINUTES=$2 "artifacts/bin/$project/${configuration,,}/$project" -class '*.VerificationTests' -showLiveOutput -failSkips -noLogo -noColor |
    sed -u 's/^.* \[OUTPUT\] //'
