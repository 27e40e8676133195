"""A shop that keeps its orders in Kafka, and bills each of them once."""

import os

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer


class Shop:
    def __init__(self, topic: str = "orders") -> None:
        self._topic = topic
        self._producer = Producer(
            {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "enable.idempotence": True}
        )

    def place(self, order: str, customer: str) -> None:
        """Returns when the order is stored, and raises KafkaException when it cannot be."""
        self._producer.produce(self._topic, order, customer, on_delivery=_raise_failure)
        self._producer.flush()


class Billing:
    """One of the processes that share the orders."""

    def __init__(self) -> None:
        self._consumer = Consumer(
            {
                "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
                "group.id": "billing",
                "auto.offset.reset": "earliest",
                "enable.auto.commit": False,
            }
        )
        self._consumer.subscribe(["orders"])

    def bill(self, wait_seconds: float = 10) -> str | None:
        """Bills the next order, or returns None if none arrives in time."""
        order = self._consumer.poll(wait_seconds)
        if order is None:
            return None
        _raise_failure(order.error(), order)
        self._consumer.commit(message=order, asynchronous=False)
        return f"bill for {(order.value() or b'').decode()}"

    def close(self) -> None:
        """Leaves the group, so that the other members take over its partitions."""
        self._consumer.close()


def _raise_failure(error: KafkaError | None, _record: Message) -> None:
    if error:
        raise KafkaException(error)


if __name__ == "__main__":
    billing = Billing()
    while True:
        if bill := billing.bill():
            print(bill, flush=True)
