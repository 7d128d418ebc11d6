# PostgreSQL, Kafka and one relay for development; see docs/guides/standalone.md.
# Applications reach them at postgres:5432 and kafka:19092 inside, and at localhost:5432 and localhost:9092 outside.
name: relayfleet
services:
  relay:
    # Outside a clone, write image: ghcr.io/relayfleet/relayfleet:VERSION instead.
    build: ../..
    command: [relay, --create]
    environment:
      # This PostgreSQL has no TLS. Outside development, remove sslmode, so that the relay verifies the server.
      RELAYFLEET_DATABASE_URL: postgres://shop:development@postgres:5432/shop?sslmode=disable
      RELAYFLEET_BROKERS: kafka:19092
      RELAYFLEET_TOPIC: orders
    # The relay waits for both by itself.
    depends_on: [postgres, kafka]
    healthcheck:
      # The image has no shell, so CMD-SHELL would not work.
      test: [CMD, /relayfleet, health]
      interval: 2s
      timeout: 5s
      start_period: 90s
    # Sends may go on for 20 s after SIGTERM, and recording them takes up to 5 s.
    stop_grace_period: 30s

  postgres:
    image: postgres:18
    environment:
      POSTGRES_USER: shop
      POSTGRES_PASSWORD: development
      POSTGRES_DB: shop
    ports: ["127.0.0.1:5432:5432"]

  kafka:
    image: apache/kafka:4.3.1
    environment:
      KAFKA_NODE_ID: "1"
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: INSIDE://:19092,OUTSIDE://:9092,CONTROLLER://localhost:9093
      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka:19092,OUTSIDE://127.0.0.1:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: INSIDE
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "1"
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: "1"
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: "1"
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: "0"
    ports: ["127.0.0.1:9092:9092"]
