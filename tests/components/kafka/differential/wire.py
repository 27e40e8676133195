"""A Kafka protocol client that is driven by the message definitions in Apache Kafka's client jar."""

import functools
import io
import json
import re
import select
import socket
import struct
import time
import zipfile

from brokers import LIBS

NUMBERS = {"bool": "?", "int8": "b", "int16": "h", "int32": "i", "int64": "q"}
EMPTY = {"string": "", "bytes": b"", "records": b"", "uuid": bytes(16)}


@functools.cache
def definition(name):
    with zipfile.ZipFile(next(LIBS.glob("kafka-clients-*.jar"))) as jar:
        return json.loads(re.sub(r"(?m)^\s*//.*", "", jar.read(f"common/message/{name}.json").decode()))


def covers(versions, version):
    if versions == "none":
        return False
    first, _, last = versions.rstrip("+").partition("-")
    return int(first) <= version and (versions.endswith("+") or version <= int(last or first))


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def read_varint(stream):
    byte = stream.read(1)[0]
    return byte if byte < 128 else byte & 127 | read_varint(stream) << 7


class Codec:
    """Converts between one version of a message and dicts. Tagged fields are skipped."""

    def __init__(self, name, version):
        self.message, self.version = definition(name), version
        self.is_flexible = covers(self.message["flexibleVersions"], version)

    def fields(self, field):
        shared = {each["name"]: each for each in self.message.get("commonStructs", [])}
        fields = field.get("fields") or shared[field["type"].removeprefix("[]")]["fields"]
        return [each for each in fields if covers(each["versions"], self.version) and "tag" not in each]

    def encode(self, value, field, kind):
        if kind in NUMBERS:
            return struct.pack(">" + NUMBERS[kind], value)
        if kind == "uuid":
            return value
        if kind in EMPTY or kind.startswith("[]"):
            size = -1 if value is None else len(value)
            length = varint(size + 1) if self.is_flexible else struct.pack(">h" if kind == "string" else ">i", size)
            if kind.startswith("[]"):
                return length + b"".join(self.encode(each, field, kind[2:]) for each in value or [])
            return length + (value.encode() if isinstance(value, str) else value or b"")
        parts = [self.encode(value.get(f["name"], default_of(f)), f, f["type"]) for f in self.fields(field)]
        return b"".join(parts) + b"\0" * self.is_flexible

    def decode(self, stream, field, kind):
        def number(code):
            return struct.unpack(">" + code, stream.read(struct.calcsize(">" + code)))[0]

        if kind in NUMBERS:
            return number(NUMBERS[kind])
        if kind == "uuid":
            return stream.read(16)
        if kind in EMPTY or kind.startswith("[]"):
            size = read_varint(stream) - 1 if self.is_flexible else number("h" if kind == "string" else "i")
            if size < 0:
                return None
            if kind.startswith("[]"):
                return [self.decode(stream, field, kind[2:]) for _ in range(size)]
            return stream.read(size).decode() if kind == "string" else stream.read(size)
        if "nullableVersions" in field and field["type"] == kind and number("b") < 0:
            return None
        value = {each["name"]: self.decode(stream, each, each["type"]) for each in self.fields(field)}
        for _ in range(read_varint(stream) if self.is_flexible else 0):
            read_varint(stream)
            stream.read(read_varint(stream))
        return value


def default_of(field):
    default = str(field.get("default", "")).lower()
    if field["type"] in NUMBERS:
        return int({"": "0", "false": "0", "true": "1"}.get(default, default), 0)
    return None if default == "null" else EMPTY.get(field["type"], [])


class Connection:
    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=90)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")

    def close(self):
        self.input.close()
        self.socket.close()

    def send(self, api, version, /, **fields):
        codec = Codec(api + "Request", version)
        frame = struct.pack(">hhih4s", codec.message["apiKey"], version, 1, 4, b"test") + b"\0" * codec.is_flexible
        frame += codec.encode(fields, codec.message, "")
        self.socket.sendall(struct.pack(">i", len(frame)) + frame)
        self.expected = Codec(api + "Response", version)

    def has_response(self):
        return bool(select.select([self.socket], [], [], 0)[0])

    def receive(self):
        frame = self.input.read(struct.unpack(">i", self.input.read(4))[0])
        return self.expected.decode(io.BytesIO(frame[4 + self.expected.is_flexible :]), self.expected.message, "")

    def call(self, api, version, /, **fields):
        self.send(api, version, **fields)
        return self.receive()


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def batch(value, producer=(-1, -1), sequence=-1):
    """Returns a batch of one record, whose value is one byte. With a producer, it is transactional."""
    now, attributes = int(time.time() * 1000), 0x10 if producer[0] >= 0 else 0
    rest = struct.pack(">hiqqqhii", attributes, 0, now, now, *producer, sequence, 1) + bytes(
        [14, 0, 0, 0, 1, 2, value, 0]
    )
    return struct.pack(">qiibI", 0, len(rest) + 9, 0, 2, crc32c(rest)) + rest


def committed_values(partition):
    """Returns the values that a read_committed consumer takes from one partition of a Fetch response."""
    waiting = {(each["ProducerId"], each["FirstOffset"]) for each in partition["AbortedTransactions"] or []}
    data, aborted, values = partition["Records"] or b"", set(), []
    while data:
        offset, length, attributes, producer = struct.unpack_from(">qi9xh20xq", data)
        begun = {each for each in waiting if each[1] <= offset}
        waiting -= begun
        aborted |= {each[0] for each in begun}
        if attributes & 0x20:
            aborted.discard(producer)
        elif producer not in aborted:
            values.append(data[length + 10])
        data = data[length + 12 :]
    return values
