#!/usr/bin/env bash
# tls.sh [ROUNDS]: what TLS costs a broker, Apache Kafka 4.3 (first column, from $BARNABAS_REFERENCE) beside Barnabas, in alternating rounds. Both have the same
# certificate and their default settings. KEY is the kind of key as openssl req names it (rsa:2048, or "ec -pkeyopt ec_paramgen_curve:P-256"); SCENARIOS
# chooses the loads, WARM_UP the seconds of each before the first round, and PORT the first of six ports.
set -euo pipefail
cd "$(dirname "$0")/.."
jars="${BARNABAS_REFERENCE:-$PWD/../shared}/peers/kafka-4.3/*"
port=${PORT:-24700}
work=$(mktemp -d) pids=()
trap 'kill "${pids[@]}" 2>/dev/null; wait; rm -rf "$work"' EXIT

openssl req -x509 -newkey ${KEY:-rsa:2048} -nodes -subj /CN=localhost -keyout "$work/key" -out "$work/certificate" 2>/dev/null
cat "$work/key" "$work/certificate" >"$work/store.pem"
dotnet build -c Release -v q --nologo benchmarks/Barnabas.LoadGenerator >&2

configure() { # name first-port
    cat >"$work/$1.properties" <<END
node.id=1
process.roles=broker,controller
listeners=PLAINTEXT://127.0.0.1:$2,SSL://127.0.0.1:$(($2 + 1)),CONTROLLER://127.0.0.1:$(($2 + 2))
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT
controller.listener.names=CONTROLLER
controller.quorum.voters=1@127.0.0.1:$(($2 + 2))
log.dirs=$work/$1
log.segment.delete.delay.ms=0
ssl.keystore.type=PEM
ssl.keystore.location=$work/store.pem
END
}
start() { # name first-port command...
    "${@:3}" "$work/$1.properties" >"$work/$1.log" 2>&1 &
    pids+=($!)
    until (: <>"/dev/tcp/127.0.0.1/$2") 2>/dev/null; do
        kill -0 $! 2>/dev/null || { cat "$work/$1.log" >&2; exit 1; }
        sleep 0.2
    done
}

configure apache "$port"
configure barnabas $((port + 3))
java -cp "$jars" kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$work/apache.properties" >/dev/null
# With the flags of Apache Kafka's own start script.
start apache "$port" java -Xms1g -Xmx1g -XX:+UseG1GC -XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35 -XX:MaxInlineLevel=15 -cp "$jars" kafka.Kafka
start barnabas $((port + 3)) bin/kafka-server-start.sh

# The client chooses the key exchange. OpenSSL's own first choice is X25519, as is Java's; a machine's openssl.cnf may prefer a much dearer one.
load() {
    OPENSSL_CONF=/dev/null artifacts/bin/Barnabas.LoadGenerator/release/barnabas-load --bootstrap-server "127.0.0.1:$port" "127.0.0.1:$((port + 3))" \
        --tls-port $((port + 1)) $((port + 4)) --pid "${pids[@]}" --scenario ${SCENARIOS:-connect produce-16k produce-1m fetch} "$@"
}
# Java compiles for a long time, which must not count as the cost of TLS. If Apache Kafka's figures still fall from round to round, raise WARM_UP.
load --rounds 1 --warm-up "${WARM_UP:-20}" --seconds 1 >/dev/null
load --rounds "${1:-3}" --warm-up 2 --seconds 3
