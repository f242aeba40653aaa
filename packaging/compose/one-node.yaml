# One broker for development, at localhost:9092 for programs on this machine and at kafka:19092 for other containers.
# The console and the schema registry are at http://localhost:29080 and http://kafka:29080. From the repository's root:
#   docker build --tag barnabas . && docker compose --file packaging/compose/one-node.yaml up --detach --wait
name: barnabas-one-node

services:
  kafka:
    image: barnabas
    pull_policy: never
    # An init process reaps the orphans of health checks and of "docker exec".
    init: true
    restart: unless-stopped
    # A clean stop flushes every log. By default, Docker kills the broker after ten seconds.
    stop_grace_period: 5m
    ports:
      # Nothing asks clients to log in, so only this machine may connect.
      - "127.0.0.1:9092:9092"
      # Not 8081 or 9080, which other programs often have.
      - "127.0.0.1:29080:29080"
    volumes:
      - data:/var/lib/kafka/data
    environment:
      CLUSTER_ID: q1Sh-9_ISia_zwGINzRvyQ
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:9093
      KAFKA_LISTENERS: HOST://:9092,DOCKER://:19092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9092,DOCKER://kafka:19092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,DOCKER:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: DOCKER
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_DEFAULT_REPLICATION_FACTOR: 1
      KAFKA_MIN_INSYNC_REPLICAS: 1
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 1
      # The console and the schema registry are as open as the listener DOCKER: they ask for no login.
      KAFKA_BARNABAS_HTTP_LISTENER: http://:29080
      KAFKA_BARNABAS_CONSOLE_OPEN_LISTENER_NAME: DOCKER
      KAFKA_BARNABAS_SCHEMA_REGISTRY_LISTENER_NAME: DOCKER

volumes:
  data:
