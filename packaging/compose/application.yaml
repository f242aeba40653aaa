name: barnabas-application

services:
  kafka:
    image: barnabas
    pull_policy: never
    init: true
    restart: unless-stopped
    stop_grace_period: 5m
    ports:
      # Nothing asks for a login, so only this machine may connect.
      - "127.0.0.1:9092:9092"
      - "127.0.0.1:29080:29080"
    volumes:
      - data:/var/lib/kafka/data
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:9093
      KAFKA_LISTENERS: HOST://:9092,DOCKER://:19092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9092,DOCKER://kafka:19092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,DOCKER:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: DOCKER
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_BARNABAS_HTTP_LISTENER: http://:29080
      KAFKA_BARNABAS_CONSOLE_OPEN_LISTENER_NAME: DOCKER
      KAFKA_BARNABAS_SCHEMA_REGISTRY_LISTENER_NAME: DOCKER

  # Prints the records of a topic. Put your own image and settings here.
  app:
    image: barnabas
    pull_policy: never
    init: true
    command:
      - sh
      - -c
      - barnabas topics create orders --if-not-exists && exec barnabas consume orders --schema-registry http://kafka:29080
    # The image's health check is for brokers.
    healthcheck:
      disable: true
    depends_on:
      kafka:
        condition: service_healthy
    environment:
      BARNABAS_BOOTSTRAP_SERVER: kafka:19092
      # Docker may pass a proxy to every container, and no proxy knows the name "kafka".
      NO_PROXY: kafka,localhost,127.0.0.1
      no_proxy: kafka,localhost,127.0.0.1

volumes:
  data:
