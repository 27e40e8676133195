"""The campaign's producer and consumer with librdkafka. history.py describes the output."""

import itertools
import os
import select
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer, TopicPartition

NAME = "librdkafka"
CONNECTION = {
    "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
    "security.protocol": "ssl",
    "ssl.ca.location": "members-ca.crt",
    "ssl.certificate.location": "client.crt",
    "ssl.key.location": "client.key",
}


def report(line: str) -> None:
    os.write(sys.stdout.fileno(), f"{line}\n".encode())


def describe(record: Message) -> str:
    return f"{(record.value() or b'').decode()} {record.partition()} {record.offset()}"


def report_delivery(error: KafkaError | None, record: Message) -> None:
    report(f"acked {describe(record)}" if error is None else f"failed to send {describe(record)}: {error}")


def produce() -> None:
    producer = Producer({**CONNECTION, "enable.idempotence": True})
    try:
        for number in itertools.count():
            report(f"sent {NAME}:{number}")
            producer.produce("orders", f"{NAME}:{number}", f"key-{number % 16}", on_delivery=report_delivery)
            if select.select([sys.stdin], [], [], 0.05)[0]:
                break
            producer.poll(0)
        producer.flush()
        report("finished")
    except Exception as error:
        report(f"failed to send: {error!r}")


def main() -> None:
    consumer = Consumer({**CONNECTION, "group.id": NAME})
    # By default, a new group starts at the end.
    consumer.commit(offsets=[TopicPartition("orders", partition, 0) for partition in range(3)], asynchronous=False)
    consumer.subscribe(["orders"])
    threading.Thread(target=produce, daemon=True).start()
    while True:
        time.sleep(0.25)
        records = consumer.consume(10_000, timeout=0)
        for record in records:
            report(f"failed to read: {record.error()}" if record.error() else f"read {describe(record)}")
        if not records:
            continue
        try:
            if not any(partition.error for partition in consumer.commit(asynchronous=False)):
                report("committed")
        except KafkaException as error:
            print(time.strftime("%T"), error, file=sys.stderr)


if __name__ == "__main__":
    main()
