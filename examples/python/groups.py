"""Consumer groups: billing and shipping each receive all orders; two shipping threads divide them by customer."""

import sys
from threading import Thread

import eventlog

done: dict[str, list[str]] = {"billing": [], "shipping": []}


def work(log: eventlog.Log, group: str) -> None:
    with log.consumer(group, "orders", timeout=1) as orders:  # a real service omits `timeout`
        for order in orders:
            done[group].append(order.text)


with eventlog.open(sys.argv[1]) as log:
    log.topic("orders", partitions=4).extend((f"customer-{n % 50}", f"order {n}") for n in range(10_000))
    threads = [Thread(target=work, args=[log, group]) for group in ["billing", "shipping", "shipping"]]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    for group, orders in done.items():
        print(f"{group} has done {len(orders)}, and has {log.lag(group)} left")
