#!/usr/bin/env python3
"""The other clients of lived-in.sh, and its report. They use only loopback. Those in the middle run until they are stopped.

lived-in.py fill PORT GROUPS PRODUCERS   creates 100 topics of 100 partitions, with records, producer ids and groups
lived-in.py wait PORT                    returns when all partitions and group coordinators are served

lived-in.py traffic PORT GROUPS          writes 300 batches and commits for 50 groups every second
lived-in.py metadata PORT                requests the metadata of all topics 20 times a second
lived-in.py scrapes PORT                 reads /metrics every 15 s
lived-in.py console PORT                 makes the calls of a browser that shows the list of topics

lived-in.py row BROKER NODE FIGURES COLLECTIONS SECONDS   prints the figures of the last so many seconds
"""
import http.client
import itertools
import re
import socket
import struct
import sys
import threading
import time

from neighbours import CREATE_TOPICS, METADATA, NO_ERROR, call, connect, string

PRODUCE, LIST_OFFSETS, OFFSET_COMMIT, FIND_COORDINATOR = 0, 2, 8, 10
PARTITIONS, OFFSETS_OF_GROUP = 100, 10
MAX_WAIT_SECONDS = 600

# Each partition of these two gets a new segment every 30 s, which retention deletes or compaction merges.
EXPIRING, COMPACTED = "expiring", "compacted"
SETTINGS = {
    EXPIRING: {"segment.ms": "30000", "retention.ms": "30000"},
    COMPACTED: {"segment.ms": "30000", "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.1"},
}
PLAIN = [f"orders-{number}" for number in range(98)]
TOPICS = [*PLAIN, *SETTINGS]


def array(items) -> bytes:
    items = list(items)
    return struct.pack(">i", len(items)) + b"".join(items)


def crc_of_byte(value: int) -> int:
    for _ in range(8):
        value = (value >> 1) ^ (0x82F63B78 if value & 1 else 0)
    return value


CRC_TABLE = [crc_of_byte(value) for value in range(256)]


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc = CRC_TABLE[(crc ^ byte) & 0xFF] ^ (crc >> 8)
    return crc ^ 0xFFFFFFFF


def batch(producer: int = -1) -> bytes:
    """One record. With a producer id, it is that producer's first."""
    # The varints are twice the lengths: a key of 3 bytes, a value of 50, and 59 in all.
    record = b"\x76\0\0\0\x06key\x64" + b"v" * 50 + b"\0"
    now, first = int(time.time() * 1000), -1 if producer < 0 else 0
    checked = struct.pack(">hiqqqhii", 0, 0, now, now, producer, first, first, 1) + record
    return struct.pack(">qiibI", 0, len(checked) + 9, 0, 2, crc32c(checked)) + checked


def produce(connection: socket.socket, topic: str, partitions: range, records: bytes) -> None:
    parts = array(struct.pack(">ii", index, len(records)) + records for index in partitions)
    response = call(connection, PRODUCE, 3, struct.pack(">hhi", -1, -1, 60_000) + array([string(topic) + parts]))
    errors = {error for _, error, _, _ in struct.iter_unpack(">ihqq", response[12 + len(string(topic)):-4])}
    if errors != {0}:
        sys.exit(f"A write to {topic} has failed with the error codes {errors}.")


def try_commit(connection: socket.socket, group: int) -> bool:
    first = group // len(PLAIN) * OFFSETS_OF_GROUP % PARTITIONS
    offsets = array(struct.pack(">iqh", index, 1, 0) for index in range(first, first + OFFSETS_OF_GROUP))
    request = string(f"group-{group}") + struct.pack(">ihq", -1, 0, -1) + array([string(PLAIN[group % len(PLAIN)]) + offsets])
    return call(connection, OFFSET_COMMIT, 2, request).endswith(NO_ERROR)


def is_served(connection: socket.socket, topic: str) -> bool:
    latest = array(struct.pack(">iq", index, -1) for index in range(PARTITIONS))
    response = call(connection, LIST_OFFSETS, 1, struct.pack(">i", -1) + array([string(topic) + latest]))
    return all(error == 0 for _, error, _, _ in struct.iter_unpack(">ihqq", response[12 + len(string(topic)):]))


def until(what: str, condition) -> None:
    deadline = time.monotonic() + MAX_WAIT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"Timed out after {MAX_WAIT_SECONDS} s waiting until {what}.")
        time.sleep(0.2)


def ticks(seconds: float):
    began = time.monotonic()
    for tick in itertools.count():
        time.sleep(max(0, began + tick * seconds - time.monotonic()))
        yield tick


def fill(port: str, groups: str, producers: str) -> None:
    with connect(port) as connection:
        until("the broker is registered", lambda: call(connection, METADATA, 1, array([]))[4:8] != bytes(4))
        for topic in TOPICS:
            settings = array(string(key) + string(value) for key, value in SETTINGS.get(topic, {}).items())
            request = array([string(topic) + struct.pack(">ihi", PARTITIONS, 1, 0) + settings]) + struct.pack(">i?", 120_000, False)
            response = call(connection, CREATE_TOPICS, 2, request)
            if not response.partition(string(topic))[2].startswith(NO_ERROR):
                sys.exit(f"The topic was not created: {response!r}")
            until(f"{topic} is served", lambda: is_served(connection, topic))
        for producer in range(int(producers) // PARTITIONS):
            produce(connection, TOPICS[producer % len(TOPICS)], range(PARTITIONS), batch(producer))
        call(connection, FIND_COORDINATOR, 0, string("any"))
        for group in range(int(groups)):
            until(f"group-{group} has committed", lambda: try_commit(connection, group))


def wait(port: str) -> None:
    with connect(port) as connection:
        for topic in TOPICS:
            until(f"{topic} is served", lambda: is_served(connection, topic))
        # So many groups have every coordinator among them.
        for group in range(500):
            until(f"group-{group} has committed", lambda: try_commit(connection, group))


def traffic(port: str, groups: str) -> None:
    first_producer = int(time.time() * 1000)
    with connect(port) as connection:
        for tick in ticks(0.1):
            partitions = range(tick % 10 * 10, tick % 10 * 10 + 10)
            produce(connection, PLAIN[tick // 10 % len(PLAIN)], partitions, batch(first_producer + tick))
            for topic in SETTINGS:
                produce(connection, topic, partitions, batch())
            for group in range(5 * tick, 5 * tick + 5):
                if not try_commit(connection, group % int(groups)):
                    sys.exit("A commit has failed.")


def metadata(port: str) -> None:
    with connect(port) as connection:
        for _ in ticks(0.05):
            call(connection, METADATA, 4, struct.pack(">i?", -1, False))


def get(port: str, path: str, accept: str = "*/*") -> None:
    connection = http.client.HTTPConnection("127.0.0.1", int(port), timeout=120)
    connection.request("GET", path, headers={"Accept": accept})
    with connection.getresponse() as response:
        if response.status != 200:
            sys.exit(f"{path} has the status {response.status}: {response.read()!r}")
        while response.read1(1 << 16):
            pass
    connection.close()


def scrapes(port: str) -> None:
    for _ in ticks(15):
        get(port, "/metrics")


def console(port: str) -> None:
    events = threading.Thread(target=get, args=(port, "/api/topics", "text/event-stream"), daemon=True)
    events.start()
    for _ in ticks(30):
        get(port, "/api/cluster/problems")
        get(port, "/api/topics/compacted")
        if not events.is_alive():
            sys.exit("The list of topics is no longer refreshed.")


def row(broker: str, node: str, figures: str, collections: str, seconds: str) -> None:
    with open(figures) as lines:
        stream = {line.split("\t")[2]: float(line.split("\t")[3]) for line in lines}
    since = (time.time() - int(seconds)) * 1000
    pauses, allocated, left = [], 0.0, 0
    with open(collections) as lines:
        for line in lines:
            is_measured = int(re.match(r"\[(\d+)", line)[1]) >= since
            if is_measured and (pause := re.search(r"Pause .* ([\d.]+)ms$", line)):
                pauses.append(float(pause[1]))
            # The JVM tells the heap before and after a collection, and the startup hook the allocations of each second.
            if heap := re.search(r"Pause .* (\d+)M->(\d+)M", line):
                allocated += int(heap[1]) - left if is_measured else 0
                left = int(heap[2])
            elif is_measured and (more := re.search(r"Allocated (\d+)", line)):
                allocated += int(more[1]) / 2**20
    latencies = " | ".join(f"{stream[name] / 1000:.1f} ms" for name in ("p99 us", "p99.9 us", "slowest us"))
    print(f"| {broker} | {node} | {latencies} | {len(pauses)} | {max(pauses, default=0):.0f} ms | {sum(pauses):.0f} ms "
          f"| {allocated / int(seconds):.1f} MB/s | {stream['CPU %']:.0f} % | {stream['RSS MB']:.0f} MB |")


if __name__ == "__main__":
    commands = {command.__name__: command for command in (fill, wait, traffic, metadata, scrapes, console, row)}
    if len(sys.argv) < 3 or sys.argv[1] not in commands:
        sys.exit(__doc__)
    commands[sys.argv[1]](*sys.argv[2:])
