#!/usr/bin/env bash
# Measures the CPU seconds in which `barnabas produce` loads a file of events and `barnabas consume` exports one, next to kcat.
# Each figure is the user and system time of the tool's whole process, including its start. Needs Linux and kcat.
# Usage: benchmarks/files.sh [EXECUTABLE]     (builds Barnabas)
# RECORDS is the number of records (1000000), ROUNDS the number of runs of which the median counts (3), and PORT the first of 3 ports (24950).
set -euo pipefail
export LC_ALL=C
barnabas=${1:+$(realpath -s "$1")}
cd "$(dirname "$0")/.."
. benchmarks/brokers.sh
command -v kcat >/dev/null || fail "There is no kcat."
[ "$barnabas" ] || barnabas=$(bin/build.sh)/barnabas

records=${RECORDS:-1000000} rounds=${ROUNDS:-3} port=${PORT:-24950}
server=127.0.0.1:$port

# The user's profile must not choose another cluster or registry.
export XDG_CONFIG_HOME=$work BARNABAS_BOOTSTRAP_SERVER=$server
unset BARNABAS_PROFILE

# Each event has 93 bytes, and one of 1,000 merchants as its key.
write_inputs() {
    awk -v records="$records" -v now="$(date +%s)" -v keyed="$work/keyed" 'BEGIN {
        srand(1)
        for (n = 0; n < records; n++) {
            merchant = sprintf("m-%04d", rand() * 1000)
            event = sprintf("{\"id\":\"p-%09d\",\"merchant\":\"%s\",\"cents\":%d,\"currency\":\"%s\",\"time\":%d%03d}",
                n, merchant, 100000 + rand() * 900000, n % 3 ? "EUR" : "USD", now - 3600 + n * 3600 / records, n % 1000)
            print event
            print merchant "\t" event >keyed
        }
    }' >"$work/events"
    cat >"$work/schema.json" <<'JSON'
{"title": "Payment", "type": "object", "additionalProperties": false, "required": ["id", "merchant", "cents", "currency", "time"],
 "properties": {"id": {"type": "string"}, "merchant": {"type": "string"}, "cents": {"type": "integer", "minimum": 0},
                "currency": {"enum": ["EUR", "USD"]}, "time": {"type": "integer"}}}
JSON
}

quietly() { "$@" >"$work/log" 2>&1 || fail "$* failed: $(tail "$work/log")"; }

# timed JOB COMMAND...: appends the command's CPU seconds to JOB.cpu, and leaves its output in JOB.out.
timed() {
    local TIMEFORMAT='%U %S'
    { time "${@:2}" >"$work/$1.out" 2>"$work/log"; } 2>>"$work/$1.cpu" || fail "$1 failed: $(tail "$work/log")"
}

# load JOB COMMAND...: the command fills the new topic JOB-ROUND.
load() {
    local topic=$1-$round stored
    quietly "$barnabas" topics create "$topic" -p 6
    timed "$@" "$topic"
    stored=$(kcat -b "$server" -Q $(printf -- "-t $topic:%d:-1 " {0..5}) | awk '{ sum += $NF } END { print sum }')
    [ "$stored" = "$records" ] || fail "$topic has $stored records instead of $records."
}

# save JOB COMMAND...
save() {
    timed "$@"
    [ "$(wc -l <"$work/$1.out")" = "$records" ] || fail "$1 has printed $(wc -l <"$work/$1.out") records instead of $records."
}

median() { awk '{ printf "%.1f\n", $1 + $2 }' "$work/$1.cpu" | sort -n | sed -n "$(((rounds + 1) / 2))p"; }

# row TITLE JOB [KCAT-JOB]
row() { echo "| $1 | $(median "$2") | ${3:+$(median "$3") }|"; }

write_inputs
require_free $((port + 2))
start_single node "$barnabas" "$port" "barnabas.http.listener=127.0.0.1:$((port + 2))"
wait_until_listening node $((port + 2))

for round in $(seq "$rounds"); do
    load keys "$barnabas" produce --key-separator $'\t' --file "$work/keyed"
    load kcat-keys kcat -b "$server" -P -K $'\t' -l "$work/keyed" -t
    load fields "$barnabas" produce --key-field merchant --timestamp-field time --file "$work/events"
    save values "$barnabas" consume "keys-$round" --until end
    save kcat-values kcat -b "$server" -C -e -q -t "keys-$round"
    save export "$barnabas" consume "keys-$round" --until end --output json
    load import "$barnabas" produce --input json --file "$work/export.out"

    quietly "$barnabas" schemas register --subject "schema-$round-value" --type json --file "$work/schema.json"
    load schema "$barnabas" produce --key-separator $'\t' --file "$work/keyed"
    save decoded "$barnabas" consume "schema-$round" --until end --output json --decode
    [ "$(grep -c '"valueSchema"' "$work/decoded.out")" = "$records" ] || fail "Not all records of schema-$round have a schema."
done
sort "$work/values.out" | cmp -s - "$work/events" || fail "The exported values differ from the loaded ones."

echo "| job | Barnabas | kcat |"
echo "|---|---|---|"
row "load lines with keys" keys kcat-keys
row "load with \`--key-field\` and \`--timestamp-field\`" fields
row "export values" values kcat-values
row "export in JSON" export
row "load an export in JSON" import
row "load with a JSON Schema" schema
row "export with \`--decode\`" decoded
