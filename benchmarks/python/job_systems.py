"""Job systems with a worker process, at equal durability: an enqueued job is on disk when the call returns.

Each system imports its package lazily. All files are in the working directory.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable

Function = Callable[[float, str], None]


class JobSystem(ABC):
    name: str
    server: tuple[str, ...] = ()
    """The command of a server that must be running, which prints `server_ready` when it accepts connections."""
    server_ready = ""
    enqueue: Callable[[float, str], object]

    @abstractmethod
    def __init__(self, function: Function) -> None:
        """Declares `function` as a task whose result is not stored."""

    @abstractmethod
    def work(self, concurrency: int) -> None:
        """Runs the system's own worker until the process is killed."""


class Eventlog(JobSystem):
    name = "eventlog"

    def __init__(self, function: Function) -> None:
        import eventlog

        self.queue = eventlog.open("log").queue("jobs")
        self.enqueue = self.queue.task(function).put

    def work(self, concurrency: int) -> None:
        self.queue.run(threads=concurrency)


class Huey(JobSystem):
    """WAL mode with synchronous=FULL. It removes a job before running it, so a killed worker loses that job."""

    name = "huey on SQLite"

    def __init__(self, function: Function) -> None:
        import huey

        self.huey = huey.SqliteHuey(filename="db", fsync=True, results=False, timeout=60)
        self.enqueue = self.huey.task(name="job")(function)

    def work(self, concurrency: int) -> None:
        # An idle worker polls every millisecond. By default it backs off from 0.1 to 10 seconds.
        polling = {"initial_delay": 0.001, "max_delay": 0.001, "backoff": 1}
        self.huey.create_consumer(workers=concurrency, periodic=False, **polling).run()


class Celery(JobSystem):
    """Redis syncs before each response, on a Unix socket. A job is acknowledged after it has run, as in eventlog."""

    name = "Celery on Redis"
    server = (
        *("redis-server", "--port", "0", "--unixsocket", "redis.sock", "--save", ""),
        *("--appendonly", "yes", "--appendfsync", "always", "--auto-aof-rewrite-percentage", "0"),
    )
    server_ready = "ready to accept connections"

    def __init__(self, function: Function) -> None:
        import celery

        # The absolute path of the working directory may be too long for a socket address.
        self.app = celery.Celery(broker="redis+socket:///proc/self/cwd/redis.sock")
        self.app.conf.update(
            task_acks_late=True,
            task_reject_on_worker_lost=True,
            task_ignore_result=True,
            worker_enable_remote_control=False,
            worker_prefetch_multiplier=64,  # as Celery recommends for short tasks
        )
        self.enqueue = self.app.task(name="job")(function).delay

    def work(self, concurrency: int) -> None:
        pool = "solo" if concurrency == 1 else "prefork"
        without = [f"--without-{feature}" for feature in ("gossip", "mingle", "heartbeat")]
        self.app.worker_main(["--quiet", "worker", f"--pool={pool}", f"--concurrency={concurrency}", *without])


SYSTEMS: list[type[JobSystem]] = [Eventlog, Huey, Celery]
