"""An outbox: an order and its mail are stored atomically, and a relay sends every mail, even after a crash."""

import sys
from threading import Thread

import eventlog


def send(address: str, text: str, idempotency_key: str) -> None:
    print(f"to {address}: {text} ({idempotency_key})")


def relay(log: eventlog.Log) -> None:
    with log.consumer("relay", "outbox", timeout=3) as mails:  # a real service omits `timeout`
        for mail in mails:
            send(mail.key, mail.text, idempotency_key=f"{mail.partition}-{mail.offset}")


with eventlog.open(sys.argv[1]) as log:
    orders, outbox = log.topic("orders"), log.topic("outbox")
    thread = Thread(target=relay, args=[log])
    thread.start()
    for number in range(3):
        with log.write() as write:  # both or none
            write.append(orders, f"order {number}", key="ann")
            write.append(outbox, f"We have your order {number}.", key="ann@example.org")
    thread.join()
