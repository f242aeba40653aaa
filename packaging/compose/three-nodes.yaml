# Three nodes that survive the loss of any one. Programs on this machine connect to localhost:9092, 9093 and 9094, other containers to kafka-1:19092,
# kafka-2:19092 and kafka-3:19092. Every node has the console and the schema registry: at http://localhost:29080, 29081 and 29082, and at
# http://kafka-1:29080 and so on. From the repository's root:
#   docker build --tag barnabas . && docker compose --file packaging/compose/three-nodes.yaml up --detach --wait
name: barnabas-three-nodes

x-node: &node
  image: barnabas
  pull_policy: never
  # An init process reaps the orphans of health checks and of "docker exec".
  init: true
  restart: unless-stopped
  # A clean stop flushes every log. By default, Docker kills the broker after ten seconds.
  stop_grace_period: 5m

x-environment: &environment
  # The same on all nodes. 'barnabas storage random-uuid' makes another.
  CLUSTER_ID: tUhPDcXgTYqq51kyxS8Cjg
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka-1:9093,2@kafka-2:9093,3@kafka-3:9093
  KAFKA_LISTENERS: HOST://:9092,DOCKER://:19092,CONTROLLER://:9093
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,DOCKER:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: DOCKER
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  # With these, no topic is created before all three nodes have started.
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 3
  KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 3
  KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 2
  # The console and the schema registry are as open as the listener DOCKER: they ask for no login.
  KAFKA_BARNABAS_HTTP_LISTENER: http://:29080
  KAFKA_BARNABAS_CONSOLE_OPEN_LISTENER_NAME: DOCKER
  KAFKA_BARNABAS_SCHEMA_REGISTRY_LISTENER_NAME: DOCKER

# Nothing asks clients to log in, so the ports are published only to this machine.
services:
  kafka-1:
    <<: *node
    ports:
      - "127.0.0.1:9092:9092"
      - "127.0.0.1:29080:29080"
    volumes:
      - data-1:/var/lib/kafka/data
    environment:
      <<: *environment
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9092,DOCKER://kafka-1:19092

  kafka-2:
    <<: *node
    ports:
      - "127.0.0.1:9093:9092"
      - "127.0.0.1:29081:29080"
    volumes:
      - data-2:/var/lib/kafka/data
    environment:
      <<: *environment
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9093,DOCKER://kafka-2:19092

  kafka-3:
    <<: *node
    ports:
      - "127.0.0.1:9094:9092"
      - "127.0.0.1:29082:29080"
    volumes:
      - data-3:/var/lib/kafka/data
    environment:
      <<: *environment
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9094,DOCKER://kafka-3:19092

volumes:
  data-1:
  data-2:
  data-3:
