#!/usr/bin/env bash
# clients.sh BOOTSTRAP [ROUNDS]: this client next to librdkafka's (apt-get install librdkafka-dev gcc) and to Apache Kafka's for Java (4.3, from
# $BARNABAS_REFERENCE, a JDK), in alternating rounds against the same broker, which must have the topics bench-1 and bench-12 with 1 and 12
# partitions. Prints every round. The consumers look at a value where it was received; barnabas-bytes makes a byte[] of each, as Java's does. LOADS, CLIENTS, SIZES, TOPICS, CODECS and BATCHES choose from all there is;
# RATE is that of the latency load, in records a second.
set -euo pipefail
cd "$(dirname "$0")/.."
bootstrap=$1 rounds=${2:-3}
. benchmarks/apache-kafka.sh
clients=${CLIENTS:-"librdkafka java barnabas barnabas-bytes"}
rate=${RATE:-10000}
work=$(mktemp -d); trap 'rm -rf "$work"' EXIT
for load in produce consume latency; do gcc -O2 -o "$work/$load" "benchmarks/librdkafka/$load.c" -lrdkafka -lpthread; done
if [[ $clients == *java* ]]; then
    find_apache_kafka
    javac -d "$work" -cp "$apache_classpath" benchmarks/java/Load.java
fi
# Otherwise the tools would be compiled in the background of the measurement.
bin/build.sh >/dev/null
dotnet build -c Release -v q --nologo benchmarks/Barnabas.ClientLoad | grep -E 'error|warning' || true
ours=artifacts/bin/Barnabas.ClientLoad/release/barnabas-client-load

java_load() { java -Xmx1g -cp "$work:$apache_classpath" -Dlog4j2.level=ERROR Load "$@" 2>/dev/null; }
partitions() { echo "${1##*-}"; }

produce() { # client topic records size codec batch
    case $1 in
        librdkafka) "$work/produce" "$bootstrap" "$2" "$3" $(($3 / 5)) "$4" "$5" "$6" 5 ;;
        java) java_load produce "$bootstrap" "$2" "$3" 700000 "$4" "$5" "$6" 5 ;;
        barnabas) "$ours" produce --bootstrap-server "$bootstrap" --topic "$2" --records "$3" --warm-up 700000 --size "$4" --codec "$5" --batch-size "$6" --linger 5 ;;
    esac
}
consume() { # client topic records
    case $1 in
        librdkafka) "$work/consume" "$bootstrap" "$2" "$(partitions "$2")" "$3" "$3" ;;
        java) java_load consume "$bootstrap" "$2" "$(partitions "$2")" "$3" "$3" ;;
        barnabas) "$ours" consume --bootstrap-server "$bootstrap" --topic "$2" --partitions "$(partitions "$2")" --records "$3" --warm-up "$3" ;;
        barnabas-bytes) "$ours" consume --copy --bootstrap-server "$bootstrap" --topic "$2" --partitions "$(partitions "$2")" --records "$3" --warm-up "$3" ;;
    esac
}
latency() { # client topic
    case $1 in
        librdkafka) "$work/latency" "$bootstrap" "$2" "$(partitions "$2")" "$rate" 10 5 100 ;;
        java) java_load latency "$bootstrap" "$2" "$(partitions "$2")" "$rate" 10 5 100 ;;
        barnabas) "$ours" latency --bootstrap-server "$bootstrap" --topic "$2" --partitions "$(partitions "$2")" --rate "$rate" --seconds 10 --warm-up-seconds 5 --size 100 ;;
    esac
}
each() { # load arguments...
    for ((round = 0; round < rounds; round++)); do
        for client in $clients; do "$1" "$client" "${@:2}"; done
    done
}

for load in ${LOADS:-produce consume latency}; do
    for topic in ${TOPICS:-bench-1 bench-12}; do
        if [ "$load" = latency ]; then
            echo "== latency, $topic, 100 B, $rate a second"
            each latency "$topic"
            continue
        fi
        for size in ${SIZES:-100 1024}; do
            records=$((size < 1000 ? 2000000 : 500000))
            for codec in ${CODECS:-none lz4}; do
                if [ "$load" = produce ]; then
                    for batch in ${BATCHES:-16384 1000000}; do
                        echo "== produce, $size B, $topic, $codec, batch.size $batch"
                        each produce "$topic" "$records" "$size" "$codec" "$batch"
                    done
                else
                    # What is read has topics of its own, filled before; half of it warms up, as two of the clients compile while they run.
                    records=$((size < 1000 ? 3000000 : 600000))
                    # Without a codec so fast that two of the clients would still be compiling while they are measured.
                    if [ "$codec" = none ]; then records=$((records * 4)); fi
                    filled="bench-read-$size-$codec-$(partitions "$topic")"
                    bin/kafka-topics.sh --bootstrap-server "$bootstrap" --create --if-not-exists --topic "$filled" --partitions "$(partitions "$topic")" >"$work/log"
                    "$ours" produce --bootstrap-server "$bootstrap" --topic "$filled" --records $((records * 2 + 20000)) --warm-up 0 --size "$size" --codec "$codec" --batch-size 100000 --linger 5 >"$work/log"
                    echo "== consume, $size B, $topic, $codec"
                    each consume "$filled" "$records"
                fi
            done
        done
    done
done
