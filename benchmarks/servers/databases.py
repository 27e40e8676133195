"""The databases of compare.py: what each side reads from them, and how events are added."""

import signal
import subprocess
from abc import ABC, abstractmethod
from pathlib import Path

from processes import Process, free_port

POSTGRES = "/usr/lib/postgresql/15/bin"
MYSQL = Path.home() / ".cache/eventlog/mysql-8.4/bin/mysqld"
AS_POSTGRES = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]  # it refuses to run as root


class Database(ABC):
    """A private server with an application's events. `reader` is the side that will read them."""

    topics: dict[str, str]  # the destination topic of each side
    converter: str  # the converter class for Kafka Connect
    server: Process

    def __init__(self, folder: Path) -> None:
        """Creates an empty database."""
        self.folder = folder
        self.port = free_port()

    @abstractmethod
    def start(self) -> None:
        """Starts the server, and waits until it accepts connections."""

    @abstractmethod
    def stop(self) -> None: ...

    @abstractmethod
    def source(self, folder: Path) -> str:
        """Returns the pipeline settings of eventlog's connector. May create a file in the folder."""

    @abstractmethod
    def connector(self, kafka_port: int) -> dict[str, object]:
        """The properties of Debezium's connector."""

    @abstractmethod
    def create(self, reader: str) -> None:
        """Creates the table that `reader` reads, unless the reader creates it."""

    @abstractmethod
    def add(self, reader: str, count: int, pause_s: float = 0) -> None:
        """Adds events of about 200 bytes, one per transaction. Without a pause they are not synced."""


class Postgres(Database):
    """An outbox."""

    topics = {"eventlog": "orders", "Debezium": "outbox.event.orders"}
    converter = "org.apache.kafka.connect.storage.StringConverter"

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.data = folder / "postgres"
        self.data.mkdir()
        subprocess.run(["chown", "postgres", self.data], check=True)
        command = [*AS_POSTGRES, f"{POSTGRES}/initdb", f"--pgdata={self.data}", "--username=postgres", "--auth=trust"]
        subprocess.run([*command, "--encoding=UTF8", "--no-locale"], check=True, stdout=subprocess.DEVNULL, cwd="/")

    def start(self) -> None:
        command = [*AS_POSTGRES, f"{POSTGRES}/postgres", "-D", self.data, "-k", self.data, "-p", self.port]
        settings = ["-c", "listen_addresses=127.0.0.1", "-c", "wal_level=logical"]
        self.server = Process(self.folder / "postgres.log", [*command, *settings])
        self.server.await_port(self.port)

    def stop(self) -> None:
        self.server.stop(signal.SIGINT)  # SIGTERM would wait for clients

    def source(self, folder: Path) -> str:
        return f'from = "postgres://postgres@127.0.0.1:{self.port}/postgres"'

    def connector(self, kafka_port: int) -> dict[str, object]:
        return {
            "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
            "plugin.name": "pgoutput",
            "database.user": "postgres",
            "database.dbname": "postgres",
            "table.include.list": "public.outbox",
            "transforms": "outbox",
            "transforms.outbox.type": "io.debezium.transforms.outbox.EventRouter",
        }

    def execute(self, statements: str) -> None:
        address = f"host=127.0.0.1 port={self.port} user=postgres dbname=postgres"
        subprocess.run(["psql", "-q", "-v", "ON_ERROR_STOP=1", address], input=statements, text=True, check=True)

    def create(self, reader: str) -> None:
        if reader == "Debezium":
            self.execute(
                "CREATE TABLE outbox(id uuid PRIMARY KEY, aggregatetype text NOT NULL, aggregateid text NOT NULL,"
                " type text NOT NULL, payload text)"
            )

    def add(self, reader: str, count: int, pause_s: float = 0) -> None:
        insert = {
            "Debezium": "outbox VALUES (gen_random_uuid(), 'orders', i, 'placed', event)",
            "eventlog": "eventlog_outbox(topic, key, value) VALUES ('orders', i, event)",
        }[reader]
        self.execute(f"""
            SET synchronous_commit = {"on" if pause_s else "off"};
            DO $$ DECLARE event text; BEGIN
              FOR i IN 1..{count} LOOP
                event := format('{{"at":%s,"order":%s,"note":"%s"}}',
                                (extract(epoch FROM clock_timestamp()) * 1000000)::bigint, i, repeat('x', 150));
                INSERT INTO {insert};
                COMMIT;
                PERFORM pg_sleep({pause_s});
              END LOOP;
            END $$""")


class MariaDb(Database):
    """A table whose changes are read."""

    topics = {"eventlog": "shop.orders", "Debezium": "shop.shop.orders"}
    converter = "org.apache.kafka.connect.json.JsonConverter"
    connector_class = "io.debezium.connector.mariadb.MariaDbConnector"
    program: tuple[str, ...] = ("mariadbd", "--no-defaults")
    installer: tuple[str, ...] = ("mariadb-install-db", "--no-defaults", "--skip-test-db")

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.data = folder / "database"
        subprocess.run([*self.installer, f"--datadir={self.data}", "--user=root"], check=True, capture_output=True)

    def start(self) -> None:
        command = [*self.program, "--user=root", f"--datadir={self.data}", f"--socket={self.data}/socket"]
        network = ["--bind-address=127.0.0.1", f"--port={self.port}", "--skip-name-resolve"]
        binlog = ["--server-id=1", "--log-bin=binlog", "--binlog-format=ROW", "--binlog-row-metadata=FULL"]
        self.server = Process(self.folder / "database.log", [*command, *network, *binlog])
        self.server.await_port(self.port)

    def stop(self) -> None:
        self.server.stop()

    def source(self, folder: Path) -> str:
        password = folder / "password"
        password.write_text("secret")
        password.chmod(0o600)
        return f'from = "mysql://reader@127.0.0.1:{self.port}/shop"\npassword_file = "{password}"'

    def connector(self, kafka_port: int) -> dict[str, object]:
        return {
            "connector.class": self.connector_class,
            "database.user": "reader",
            "database.password": "secret",
            "database.server.id": 2,
            "database.include.list": "shop",
            "schema.history.internal.kafka.bootstrap.servers": f"127.0.0.1:{kafka_port}",
            "schema.history.internal.kafka.topic": "schemas",
            # Larger batches and a shorter pause than the defaults.
            "max.batch.size": 16_384,
            "max.queue.size": 65_536,
            "poll.interval.ms": 10,
        }

    def execute(self, statements: str) -> None:
        command = ["mariadb", "--no-defaults", f"--socket={self.data}/socket", "-uroot", "--delimiter=//"]
        subprocess.run(command, input=statements, text=True, check=True)

    def create(self, reader: str) -> None:
        self.execute("""
            CREATE DATABASE shop //
            CREATE TABLE shop.orders(id INT AUTO_INCREMENT PRIMARY KEY, at BIGINT, note TEXT) //
            CREATE PROCEDURE shop.place(count INT, pause DOUBLE)
              WHILE count > 0 DO
                INSERT INTO shop.orders(at, note)
                  VALUES (FLOOR(UNIX_TIMESTAMP(SYSDATE(6)) * 1000000), REPEAT('x', 170));
                IF pause > 0 THEN DO SLEEP(pause); END IF;
                SET count = count - 1;
              END WHILE //
            CREATE USER reader IDENTIFIED BY 'secret' //
            GRANT ALL ON *.* TO reader //""")

    def add(self, reader: str, count: int, pause_s: float = 0) -> None:
        sync = 1 if pause_s else 0
        self.execute(f"""
            SET GLOBAL sync_binlog = {sync}, GLOBAL innodb_flush_log_at_trx_commit = {sync} //
            CALL shop.place({count}, {pause_s}) //""")


class Mysql(MariaDb):
    connector_class = "io.debezium.connector.mysql.MySqlConnector"
    program = (str(MYSQL), "--no-defaults", "--mysqlx=0", "--gtid-mode=ON", "--enforce-gtid-consistency=ON")
    installer = (str(MYSQL), "--no-defaults", "--initialize-insecure")
