"""One worker of an order service. Start any number of them: one at a time relays the outbox and writes the invoices.

    python outbox_service.py LOG DATABASE_URL
    eventlog connect LOG pipeline.toml   # for the webhook and the Kafka cluster

The URL is SQLAlchemy's, for SQLite or PostgreSQL with the tables of ../outbox_service.sql.
"""

import json
import sys
import time

from sqlalchemy import create_engine, text
from sqlalchemy.exc import OperationalError
from sqlalchemy.orm import Session

import eventlog

PLACE_ORDER = text("""UPDATE customers SET orders = orders + 1
    WHERE name = (SELECT name FROM customers WHERE active ORDER BY random() LIMIT 1) AND active
    RETURNING name, orders""")


def write_invoice(session: Session, order: eventlog.Record) -> None:
    session.execute(text("INSERT INTO invoices VALUES (:customer, :number)"), json.loads(order.value))


def main(directory: str, url: str) -> None:
    engine = create_engine(url)
    log = eventlog.open(directory)
    log.topic("orders", partitions=4)
    outbox = log.outbox(engine)
    log.inbox("billing", "orders", database=engine, apply=write_invoice)
    while True:
        try:
            with Session(engine) as session, session.begin():
                for customer, number in session.execute(PLACE_ORDER).all():
                    outbox.append(session, "orders", json.dumps({"customer": customer, "number": number}), key=customer)
        except OperationalError as error:
            print(error, file=sys.stderr)
        time.sleep(0.01)


if __name__ == "__main__":
    main(*sys.argv[1:])
