"""Provides the sockets for broker.wasm, and prints their address as `eventlog serve` does.

python -m pytest_eventlog.wasm_host serve --memory --brokers=3 --topic=orders:4
"""

import os
import socket
import struct
import sys
import time
from argparse import ArgumentParser, Namespace
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from selectors import EVENT_READ, EVENT_WRITE, DefaultSelector
from threading import Thread

from wasmtime import Engine, Func, FuncType, Linker, Memory, Store, ValType, WasiConfig

from .wasm_cache import load_module

_MAX_BROKERS = 100
_READ_BYTES = 1 << 18
_REPEATABLE = ("topic", "config", "user", "acl")
_RESET = 2  # of src/test_broker/wasm/host.h
_NO_LINGER = struct.pack("hh" if sys.platform == "win32" else "ii", 1, 0)


@dataclass
class _Client:
    number: int
    socket: socket.socket
    waiting: bytearray = field(default_factory=bytearray)  # output not yet written
    input_open: bool = True  # False: the client has closed its side
    output_open: bool = True  # False: close after the pending output
    events: int = 0  # registered with the selector


class Host:
    """Runs broker.wasm. src/test_broker/wasm/exports.cc describes the functions that it calls."""

    def __init__(self, servers: list[socket.socket], options: Namespace) -> None:
        engine = Engine()
        self._store = Store(engine)
        wasi = WasiConfig()
        wasi.inherit_stderr()
        self._store.set_wasi(wasi)
        linker = Linker(engine)
        linker.define_wasi()
        linker.define_func("host", "send", FuncType([ValType.i32()] * 4, []), self._send)
        linker.define_func("host", "listen", FuncType([ValType.i32()] * 2, []), self._set_listening)
        module = load_module(engine, Path(__file__).with_name("broker.wasm").read_bytes())
        exports = linker.instantiate(self._store, module).exports(self._store)
        self._functions = {name: each for name, each in exports.items() if isinstance(each, Func)}
        memory = exports["memory"]
        assert isinstance(memory, Memory)
        self._memory = memory
        self._selector = DefaultSelector()
        self._clients: dict[int, _Client] = {}
        self._call("_initialize")
        self._servers: dict[int, socket.socket] = {}
        for server in servers:
            self._call("add_port", self._watch(server))
        for name in _REPEATABLE:
            for value in getattr(options, name):
                self._call("add_option", self._put(f"--{name}={value}".encode()))
        # Clamp the count, because 32 bits would turn a huge one into a valid one.
        self._call("set_num_partitions", max(0, min(options.num_partitions, 2**31 - 1)))
        if options.no_auto_create_topics:
            self._call("disable_auto_create")
        if wrong := self._call("start", options.brokers):
            raise ValueError(self._get(wrong, 10_000).split(b"\0")[0].decode(errors="replace"))

    def serve(self) -> None:
        while True:
            for key, events in self._selector.select(self._call("run") / 1000):
                if key.data is None:
                    assert isinstance(key.fileobj, socket.socket)
                    self._accept(key.fileobj)
                    continue
                if events & EVENT_READ:
                    self._receive(key.data)
                self._flush(key.data)

    def _call(self, name: str, *values: int) -> int:
        """Calls an export. The result is masked, because WebAssembly's integers are signed and addresses are not."""
        return (self._functions[name](self._store, *values) or 0) & 0xFFFFFFFF

    def _put(self, data: bytes) -> int:
        if data:
            self._memory.write(self._store, data, self._call("room", len(data)))
        return len(data)

    def _get(self, at: int, size: int) -> bytearray:
        return self._memory.read(self._store, at, at + size)

    def _watch(self, server: socket.socket) -> int:
        port: int = server.getsockname()[1]
        server.setblocking(False)
        self._selector.register(server, EVENT_READ)
        self._servers[port] = server
        return port

    def _set_listening(self, port: int, listens: int) -> None:
        if listens:
            self._watch(_listen(port))
        else:
            self._selector.unregister(self._servers[port])
            self._servers.pop(port).close()

    def _accept(self, server: socket.socket) -> None:
        try:
            accepted, _ = server.accept()
        except (BlockingIOError, ConnectionError):  # the client has disconnected
            return
        except OSError:  # out of descriptors: the client stays in the backlog
            return time.sleep(0.05)
        accepted.setblocking(False)
        with suppress(OSError):  # macOS fails here if the client has disconnected
            accepted.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        number = self._call("connect", server.getsockname()[1])
        self._clients[number] = _Client(number, accepted)
        self._flush(self._clients[number])

    def _receive(self, client: _Client) -> None:
        try:
            data = client.socket.recv(_READ_BYTES)
        except BlockingIOError:
            return
        except OSError:
            data = b""
        client.input_open = bool(data)
        self._call("receive", client.number, self._put(data))

    def _send(self, number: int, at: int, size: int, ending: int) -> None:
        client = self._clients[number]
        if ending == _RESET:
            return self._reset(client)
        client.waiting += self._get(at & 0xFFFFFFFF, size) if size else b""
        client.output_open = not ending
        self._flush(client)

    def _reset(self, client: _Client) -> None:
        if client.events:
            self._selector.unregister(client.socket)
        with suppress(OSError):  # macOS fails here if the client has disconnected
            client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _NO_LINGER)
        self._clients.pop(client.number).socket.close()

    def _flush(self, client: _Client) -> None:
        """Writes as much as the socket accepts, and closes a connection that both sides have shut down."""
        try:
            while client.waiting:
                del client.waiting[: client.socket.send(client.waiting)]
            if not client.output_open:
                client.socket.shutdown(socket.SHUT_WR)
        except BlockingIOError:
            pass
        except OSError:  # the next read detects the disconnect
            client.waiting.clear()
        events = (EVENT_READ if client.input_open else 0) | (EVENT_WRITE if client.waiting else 0)
        if events != client.events:
            if client.events:
                self._selector.unregister(client.socket)
            if events:
                self._selector.register(client.socket, events, client)
            client.events = events
        if not events and not client.output_open:
            self._clients.pop(client.number).socket.close()


def _listen(port: int) -> socket.socket:
    return socket.create_server(("127.0.0.1", port), backlog=socket.SOMAXCONN)


def _end_with_input() -> None:
    """Exits when stdin closes. Runs on a thread, because Windows can select only on sockets."""
    while os.read(0, 4096):
        pass
    os._exit(0)


def _allow_connections() -> None:
    """Raises the descriptor limit, which is 256 by default on macOS."""
    if sys.platform != "win32":
        import resource

        allowed, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        with suppress(ValueError):  # the system limit is lower
            resource.setrlimit(resource.RLIMIT_NOFILE, (max(allowed, 10_000), most))


def main() -> None:
    _allow_connections()
    parser = ArgumentParser()
    parser.add_argument("command", choices=["serve"])
    parser.add_argument("--memory", action="store_true")
    parser.add_argument("--brokers", type=int, default=1)
    parser.add_argument("--num-partitions", type=int, default=1)
    parser.add_argument("--no-auto-create-topics", action="store_true")
    for name in _REPEATABLE:
        parser.add_argument(f"--{name}", action="append", default=[])
    parser.add_argument("--until-input-ends", action="store_true")
    options = parser.parse_args()
    port = int(os.environ.get("EVENTLOG_LISTEN", "").rpartition(":")[2] or 0)
    try:
        # Bind before compiling, because the port may no longer be reserved.
        count = min(options.brokers, _MAX_BROKERS) + (options.brokers > 1)
        servers = [_listen(each) for each in [port] + [0] * (count - 1)]
        host = Host(servers, options)
    except (OSError, ValueError) as error:
        sys.exit(str(error))
    # Start this last: Windows cannot load a library while a thread is reading stdin.
    if options.until_input_ends:
        Thread(target=_end_with_input, daemon=True).start()
    print(f"127.0.0.1:{servers[0].getsockname()[1]}", flush=True)
    host.serve()


if __name__ == "__main__":
    main()
