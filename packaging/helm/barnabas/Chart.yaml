apiVersion: v2
name: barnabas
description: A Kafka cluster with a web console and a schema registry, and without an operator
type: application
# packaging/release.sh replaces both with that of version.txt. They never change here, because appVersion is the default tag.
version: 0.1.0
appVersion: 0.1.0
keywords: [kafka]
