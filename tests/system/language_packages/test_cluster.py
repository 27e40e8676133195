"""Tests of outages, settings, users and the replacement of Testcontainers."""

from typing import Any

import pytest
from confluent_kafka import KafkaError, Producer
from pytest_eventlog import Broker, KafkaContainer, start_broker


def produce(address: str, topic: str, **settings: Any) -> int | None:
    """Returns the code of the record's error."""
    errors: list[KafkaError | None] = []
    producer = Producer({"bootstrap.servers": address, "retries": 0} | settings)
    producer.produce(topic, "order-1", on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    return errors[0].code() if errors[0] else None


def test_a_cluster_accepts_records_while_enough_brokers_run() -> None:
    with start_broker({"orders": 1}, brokers=3, settings={"min.insync.replicas": 2}) as kafka:
        kafka.create_topic("notes", replication_factor=1)
        kafka.stop_broker(1)
        assert produce(kafka.address, "orders") is None
        kafka.stop_broker(2)
        assert produce(kafka.bootstrap_servers, "orders") == KafkaError.NOT_ENOUGH_REPLICAS
        kafka.start_broker(1)
        assert produce(kafka.address, "orders") is None
        assert produce(kafka.address, "notes") is None
        assert len(kafka.records("orders")) == 2


def test_a_fault_can_name_a_partition(kafka: Broker) -> None:
    kafka.inject("Produce", topic="orders", partition=1, error="POLICY_VIOLATION")
    assert produce(kafka.address, "orders") is None
    assert [fault.partition for fault in kafka.faults()] == [1]


def test_users_have_the_rights_of_their_acls() -> None:
    login = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "SCRAM-SHA-256", "sasl.username": "ann"}
    login["sasl.password"] = "a: b"
    acls = ["allow ann Write topic orders", "allow ann Describe topic *"]
    with start_broker({"orders": 1, "bills": 1}, users={"ann": "a: b"}, acls=acls) as kafka:
        kafka.reset()
        assert produce(kafka.address, "orders", **login) is None
        assert produce(kafka.address, "bills", **login) == KafkaError.TOPIC_AUTHORIZATION_FAILED


def test_an_unknown_setting_is_named() -> None:
    with pytest.raises(RuntimeError, match=r"setting num\.partition"), start_broker(settings={"num.partition": 2}):
        pass


def test_a_container_has_the_settings_of_its_environment() -> None:
    with KafkaContainer("confluentinc/cp-kafka:7.6.0").with_kraft().with_env("KAFKA_NUM_PARTITIONS", "3") as kafka:
        assert produce(kafka.get_bootstrap_server(), "orders") is None
        broker = kafka.broker
        assert broker.append("orders", "order-2", partition=2).partition == 2
    with pytest.raises(ConnectionError):
        broker.faults()
