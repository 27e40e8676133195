"""Tests of outboxes, inboxes and views together with an application's own tools: pytest, Alembic and Django."""

import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

import eventlog
from databases import Database
from processes import LONG, Processes


def test_the_tests_of_an_application_pass_twice_on_one_database(
    processes: Processes, database: Database, monkeypatch: pytest.MonkeyPatch
) -> None:
    for module in ["anyio", "sqlalchemy", "aiosqlite", "asyncpg"]:
        pytest.importorskip(module)
    monkeypatch.setenv("SHOP_URL", database.sqlalchemy_url)
    command = [sys.executable, "-m", "pytest", "-q", str(Path(__file__).with_name("application_patterns.py"))]
    for _ in range(2):
        code, output = processes.run(*command, stderr=subprocess.STDOUT).finish()
        assert code == 0, output


def test_alembic_leaves_our_tables_alone(database: Database) -> None:
    autogenerate, migration = pytest.importorskip("alembic.autogenerate"), pytest.importorskip("alembic.migration")
    from sqlalchemy import MetaData, create_engine

    from eventlog.alembic import metadata

    def differences(*targets: MetaData) -> list[Any]:
        context = migration.MigrationContext.configure(connection, opts={"compare_server_default": True})
        return list(autogenerate.compare_metadata(context, list(targets)))

    engine = create_engine(database.sqlalchemy_url)
    with eventlog.memory() as log, engine.connect() as connection:
        assert not metadata(connection).tables and not connection.in_transaction()
        log.topic("orders")
        parts: list[Any] = [
            log.outbox(engine, **({} if database.is_sqlite else {"table": "shop_events"})),  # type: ignore[arg-type]
            log.inbox("billing", "orders", database=engine, apply=print),
            log.event_store("shop").projection("sales", database=engine, apply=print),
        ]
        for part in parts:
            part.catch_up(LONG)
            part.close()
        database.sql("CREATE TABLE forgotten(item text)")
        assert len(metadata(connection).tables) == 4
        [(change, table)] = differences(MetaData(), metadata(connection))
        assert (change, table.name) == ("remove_table", "forgotten")
    engine.dispose()


def test_django_names_the_record_that_fails_at_the_commit(processes: Processes, database: Database) -> None:
    pytest.importorskip("django")
    settings = {"ENGINE": "django.db.backends.sqlite3", "NAME": database.url}
    if not database.is_sqlite:
        options = pytest.importorskip("psycopg.conninfo").conninfo_to_dict(database.url)
        settings = {"ENGINE": "django.db.backends.postgresql"}
        settings |= {"NAME": options["dbname"], "HOST": options["host"], "USER": options["user"]}
    _, output = processes.start(f"""
        import django, django.conf, logging
        django.conf.settings.configure(DATABASES={{"default": {settings}}})
        django.setup()
        logging.disable()
        from django.db import connection, models

        class Customer(models.Model):
            class Meta: app_label = "shop"
        class Invoice(models.Model):
            customer = models.ForeignKey(Customer, models.CASCADE)
            class Meta: app_label = "shop"
        with connection.schema_editor() as editor:
            editor.create_model(Customer)
            editor.create_model(Invoice)
        Customer.objects.create(id=1)

        async def bill(database, order):
            await Invoice.objects.acreate(customer_id=int(order.text))

        log = eventlog.memory()
        log.topic("orders").extend(["1"] * 20 + ["2", "1"])
        inbox = log.inbox("billing", "orders", database=connection, apply=bill)
        while inbox.error is None:
            time.sleep(0.01)
        print(Invoice.objects.count(), type(inbox.error).__name__, log.health()["billing"].records[0].offset)
        Customer.objects.create(id=2)
        inbox.catch_up()
        print(Invoice.objects.count())""").finish()
    assert output.split() == ["20", "IntegrityError", "20", "22"], output
