# Sourced by the scripts beside it, in the repository's root: finds Apache Kafka as the tests do (tests/Barnabas.TestProcesses/Apache/ApacheKafka.cs).
# APACHE_RELEASE chooses the release (4.3).

# Sets apache_version, apache_classpath, and apache_server to the command that starts a broker. Exits if Apache Kafka cannot run here.
find_apache_kafka() {
    local reference=${BARNABAS_REFERENCE:-../shared} release=${APACHE_RELEASE:-4.3} jar
    [[ $reference == /* ]] || reference=$PWD/$reference
    jar=$({ find -L "$reference" -mindepth 1 -maxdepth 3 -name '.*' -prune -o -name "kafka_2.13-$release.*.jar" -print 2>/dev/null || true; } | LC_ALL=C sort | sed -n 1p)
    if [ -z "$jar" ]; then
        echo "There is no kafka_2.13-$release.*.jar in $reference: unpack Apache Kafka $release there, or set BARNABAS_REFERENCE (see benchmarks/README.md)." >&2
        exit 1
    fi
    if ! command -v java >/dev/null; then
        echo "There is no Java (Debian: openjdk-17-jdk-headless)." >&2
        exit 1
    fi
    apache_version=${jar##*/kafka_2.13-}
    apache_version=${apache_version%.jar}
    apache_classpath=${jar%/*}/*
    # The heap and the flags of Apache Kafka's own start script.
    apache_server=(java -Xms1g -Xmx1g -server -XX:+UseG1GC -XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35 -XX:+ExplicitGCInvokesConcurrent
        -XX:MaxInlineLevel=15 -Djava.awt.headless=true -cp "$apache_classpath" kafka.Kafka)
}
