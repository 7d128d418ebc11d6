"""Reads COUNT records of a topic with Confluent's deserializers and the CloudEvents SDK, and prints one line for each."""

import sys
from typing import Any

from cloudevents.v1.kafka import KafkaMessage, from_binary
from confluent_kafka import Consumer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf.wrappers_pb2 import FloatValue


def main(brokers: str, url: str, topic: str, count: str) -> None:
    registry = SchemaRegistryClient({"url": url})
    conf: dict[str, Any] = {"subject.name.strategy.type": "TOPIC"}
    deserializers: dict[str, Any] = {
        "application/avro": AvroDeserializer(registry, conf=conf),
        "application/octet-stream": JSONDeserializer(None, schema_registry_client=registry, conf=conf),
        # Apicurio cannot give Protobuf schemas in the form that this client asks for.
        "application/protobuf": ProtobufDeserializer(FloatValue, conf),
    }
    consumer = Consumer({"bootstrap.servers": brokers, "group.id": topic, "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    for _ in range(int(count)):
        record: Any = consumer.poll(60)
        headers = dict(record.headers())
        event = from_binary(KafkaMessage(headers, record.key(), record.value()), data_unmarshaller=bytes)
        value = deserializers[headers["content-type"].decode()](event.get_data(), SerializationContext(topic, MessageField.VALUE))
        print(record.key().decode(), event["source"], event["type"], repr(value).strip())
    consumer.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
