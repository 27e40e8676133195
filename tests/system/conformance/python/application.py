"""The application of the conformance test, with the client that the argument names."""

import asyncio
import os
import sys

ADDRESS = os.environ["KAFKA_BOOTSTRAP_SERVERS"]


def with_kafka_python() -> None:
    from kafka import KafkaConsumer, KafkaProducer

    producer = KafkaProducer(bootstrap_servers=ADDRESS)
    for order in KafkaConsumer("orders", bootstrap_servers=ADDRESS, group_id="billing"):
        print(order.value.decode(), flush=True)
        producer.send("bills", order.value).get()


async def with_aiokafka() -> None:
    from aiokafka import AIOKafkaConsumer, AIOKafkaProducer

    async with (
        AIOKafkaProducer(bootstrap_servers=ADDRESS) as producer,
        AIOKafkaConsumer("orders", bootstrap_servers=ADDRESS, group_id="billing") as consumer,
    ):
        async for order in consumer:
            print(order.value.decode(), flush=True)
            await producer.send_and_wait("bills", order.value)


def with_confluent_kafka(protocol: str) -> None:
    from confluent_kafka import Consumer, Producer

    producer = Producer({"bootstrap.servers": ADDRESS})
    consumer = Consumer({"bootstrap.servers": ADDRESS, "group.id": "billing", "group.protocol": protocol})
    consumer.subscribe(["orders"])
    while True:
        if (order := consumer.poll(1)) is None:
            continue
        if order.error():
            sys.exit(str(order.error()))
        print((order.value() or b"").decode(), flush=True)
        producer.produce("bills", order.value())
        producer.flush()


match sys.argv[1:]:
    case ["kafka-python"]:
        with_kafka_python()
    case ["aiokafka"]:
        asyncio.run(with_aiokafka())
    case ["confluent-kafka", protocol]:
        with_confluent_kafka(protocol)
