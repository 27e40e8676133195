"""Tests the Schema Registry with Confluent's client. The documentation's examples cover Avro."""

from typing import Any

import pytest
from confluent_kafka.schema_registry import Schema, SchemaRegistryClient
from confluent_kafka.schema_registry.error import SchemaRegistryError
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf.descriptor_pb2 import DescriptorProto, FieldDescriptorProto, FileDescriptorProto
from google.protobuf.descriptor_pool import DescriptorPool
from google.protobuf.message_factory import GetMessageClass
from pytest_eventlog import Broker

ORDERS = SerializationContext("orders", MessageField.VALUE)


def client(kafka: Broker) -> SchemaRegistryClient:
    """Returns a new client with an empty cache."""
    return SchemaRegistryClient({"url": kafka.schema_registry_url})


def test_json_schema_round_trips(kafka: Broker) -> None:
    sent = JSONSerializer('{"title": "Order", "type": "object"}', client(kafka))({"id": 1}, ORDERS)
    assert JSONDeserializer(None, schema_registry_client=client(kafka))(sent, ORDERS) == {"id": 1}


def test_protobuf_schema_is_registered_with_its_imports(kafka: Broker) -> None:
    pool = DescriptorPool()
    pool.Add(FileDescriptorProto(name="shop/price.proto", message_type=[DescriptorProto(name="Price")]))
    price = FieldDescriptorProto(name="price", number=1, type_name=".Price")
    order = DescriptorProto(name="Order", field=[price])
    pool.Add(FileDescriptorProto(name="shop/order.proto", dependency=["shop/price.proto"], message_type=[order]))
    message: Any = GetMessageClass(pool.FindMessageTypeByName("Order"))
    sent = ProtobufSerializer(message, client(kafka))(message(price={}), ORDERS)
    assert client(kafka).get_subjects() == ["orders-value", "shop/price.proto"]
    assert ProtobufDeserializer(message, {}, client(kafka))(sent, ORDERS) == message(price={})


def test_registry_checks_compatibility_and_deletes_subjects(kafka: Broker) -> None:
    registry = client(kafka)
    narrow, wide = (Schema.from_dict({"schema": f'"{kind}"'}) for kind in ("int", "long"))
    schema_id = registry.register_schema("a", narrow)
    assert client(kafka).lookup_schema("a", narrow).schema_id == schema_id
    assert registry.get_latest_version("a").version == 1
    assert registry.test_compatibility("a", wide)
    registry.set_compatibility("a", "FULL")
    assert registry.get_compatibility("a") == "FULL"
    with pytest.raises(SchemaRegistryError, match="long cannot be read as int"):
        registry.register_schema("a", wide)
    assert registry.delete_subject("a") == [1]
    assert registry.get_subjects() == []
