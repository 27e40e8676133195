"""Measures how far a continuous backup falls behind after an outage, a restart and during expiry.

    backup_lag.py EVENTLOG [DIRECTORY]

The log receives 20 MB/s. The store is a simulated S3 server with 80 ms of latency and 25 MB/s for each connection.
"""

import base64
import os
import struct
import subprocess
import sys
import tempfile
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

LATENCY = 0.08
CONNECTION_BYTES_PER_SECOND = 25e6
WRITTEN_BYTES_PER_SECOND = 20e6
GOAL_SECONDS = 3.0


class Store(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.objects: dict[str, bytes] = {}
        self.is_down = False
        self.newest = 0.0  # the time of the newest restore point
        self.deletions = 0

    def handle_error(self, request: object, client_address: object) -> None:
        """Ignores the connections of a killed backup."""

    def list_objects(self, query: dict[str, str]) -> bytes:
        after = query.get("continuation-token") or query.get("start-after", "")
        found = sorted(each for each in self.objects.copy().items() if each[0].startswith(query["prefix"]))
        found = [each for each in found if each[0] > after]
        page = found[: int(query["max-keys"])]
        text = "".join(f"<Contents><Key>{key}</Key><Size>{len(body)}</Size></Contents>" for key, body in page)
        if len(found) > len(page):
            text += f"<NextContinuationToken>{page[-1][0]}</NextContinuationToken>"
        return f"<ListBucketResult>{text}</ListBucketResult>".encode()

    def respond(self, method: str, target: str, body: bytes) -> tuple[int, bytes]:
        url = urlsplit(target)
        key = url.path.split("/", 2)[2]
        if self.is_down:
            return 503, b""
        if url.query:
            return 200, self.list_objects(dict(parse_qsl(url.query)))
        if method == "GET":
            return (200, self.objects[key]) if key in self.objects else (404, b"<Code>NoSuchKey</Code>")
        if method == "DELETE":
            self.objects.pop(key, None)
            self.deletions += 1
            return 200, b""
        if self.objects.setdefault(key, body) is not body:
            return 412, b""
        if "/points/" in key:
            self.newest = max(self.newest, struct.unpack_from("<q", body, 56)[0] / 1000)
        return 200, b""


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Store

    def log_message(self, format: str, *args: object) -> None:
        """Logs nothing."""

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        time.sleep(LATENCY + len(body) / CONNECTION_BYTES_PER_SECOND)
        status, reply = self.server.respond(self.command, self.path, body)
        if "Range" in self.headers and status == 200:
            reply = reply[: int(self.headers["Range"].split("-")[1]) + 1]
        time.sleep(len(reply) / CONNECTION_BYTES_PER_SECOND)
        self.send_response(status)
        self.send_header("Content-Length", str(len(reply)))
        self.end_headers()
        self.wfile.write(reply)

    do_PUT = do_DELETE = do_GET


def write(producer: subprocess.Popen[bytes], stop: threading.Event) -> None:
    assert producer.stdin is not None
    block = b"".join(base64.b64encode(os.urandom(750)) + b"\n" for _ in range(1000))
    due = time.monotonic()
    while not stop.wait(max(0.0, due - time.monotonic())):
        producer.stdin.write(block)
        due += len(block) / WRITTEN_BYTES_PER_SECOND
    producer.stdin.close()


def watch(store: Store, event: str, seconds: float) -> None:
    start, deletions = time.time(), store.deletions
    largest = last_miss = 0.0
    while (now := time.time()) < start + seconds:
        largest = max(largest, now - store.newest)
        if now - store.newest > GOAL_SECONDS:
            last_miss = now - start
        time.sleep(0.01)
    print(
        f"{event}: largest lag {largest:.1f} s; at most {GOAL_SECONDS:.0f} s after {last_miss:.1f} s; "
        f"{store.deletions - deletions} objects expired"
    )


def main(eventlog: str, log: str) -> None:
    store, stop = Store(), threading.Event()
    threading.Thread(target=store.serve_forever, daemon=True).start()
    subprocess.run([eventlog, "topic", "create", log, "t", "--config", "retention.bytes=400000000"], check=True)
    command = [eventlog, "backup", log, "s3://b/s", "--follow", "--keep", "10s"]
    command += ["--endpoint", f"http://127.0.0.1:{store.server_port}"]
    keys = {"AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b"}
    backup = subprocess.Popen(command, env=keys)
    producer = subprocess.Popen([eventlog, "produce", log, "t"], stdin=subprocess.PIPE)
    threading.Thread(target=write, args=(producer, stop), daemon=True).start()
    time.sleep(8)
    store.is_down = True
    time.sleep(2)
    store.is_down = False
    watch(store, "after an outage of 2 s", 15)
    backup.kill()
    backup.wait()
    backup = subprocess.Popen(command, env=keys)
    watch(store, "after a kill and a restart", 15)
    watch(store, "with expiry and new bases", 20)
    stop.set()
    producer.wait()
    backup.kill()
    backup.wait()


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(dir=sys.argv[2] if len(sys.argv) > 2 else None) as directory:
        main(sys.argv[1], directory + "/log")
