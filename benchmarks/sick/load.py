"""Runs the six clients of one library in a process, and works out what they have seen.

Each record holds a number, and goes to the partition that the number modulo 3 names. The process prints a line
"EVENT STREAM NUMBER SECONDS", by the monotonic clock, when a record is due, acknowledged, failed, read or committed.
Its producers send nothing new once its input ends.
"""
import collections
import os
import statistics
import subprocess
import time
from pathlib import Path
from typing import NamedTuple

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Producer, TopicPartition

import settings
import wire
from cluster import SERVERS, Cluster, led_by, rack
from network import NODES
from waiting import require


class Client(NamedTuple):
    source: str
    """The stream of the producer, which also names its topic."""
    goal: str
    """The event that ends a record's wait, in each of the streams."""
    streams: list[str]


CLIENTS = {
    "acks-all": Client("acks-all", "acknowledged", ["acks-all"]),
    "acks-1": Client("acks-1", "acknowledged", ["acks-1"]),
    "busy": Client("busy", "acknowledged", ["busy"]),
    "transactions": Client("transactions", "read", ["transactions"]),
    "group": Client("acks-all", "committed", [f"group-{index}" for index in range(len(NODES))]),
    "rack": Client("acks-all", "read", ["rack"]),
}
SOURCES = sorted({client.source for client in CLIENTS.values()})
MAX_USUAL_WAIT_SECONDS = 1
MEDIAN_SECONDS = 3
# Profiling and spinning would take the cores from the nodes.
FRUGAL_RUNTIME = {"DOTNET_TieredPGO": "0", "DOTNET_ThreadPool_UnfairSemaphoreSpinLimit": "0"}


class Wait(NamedTuple):
    due: float
    end: float | None


def topics(prefix: str) -> dict[str, list[list[int]]]:
    return {f"{prefix}-{source}": [led_by(node) for node in NODES] for source in SOURCES}


class Load:
    def __init__(self, command: list[str], prefix: str, cluster: Cluster, node: int, logs: Path, busy_rate: int) -> None:
        self._prefix = prefix
        self._transactional_ids = cluster.spread_ids(wire.TRANSACTION, prefix)
        self._command = [
            *command, "--bootstrap-server", SERVERS, "--prefix", prefix, "--rack", rack(node), "--rate", str(settings.RATE),
            "--busy-rate", str(busy_rate),
            "--groups", *cluster.spread_ids(wire.GROUP, prefix), "--transactional-ids", *self._transactional_ids]
        self._output = logs / f"{prefix}.events"
        self._errors = logs / f"{prefix}.log"
        self._parsed_bytes = 0
        self._events: dict[tuple[str, str], dict[int, list[float]]] = collections.defaultdict(dict)

    def __enter__(self) -> "Load":
        with open(self._output, "wb") as output, open(self._errors, "wb") as errors:
            self._process = subprocess.Popen(
                self._command, stdin=subprocess.PIPE, stdout=output, stderr=errors, env=os.environ | FRUGAL_RUNTIME)
        return self

    def __exit__(self, *_: object) -> None:
        self._process.kill()
        self._process.wait()

    def has_begun(self) -> bool:
        """Whether every client has had a success."""
        self._refresh()
        goals = [self._events[client.goal, stream] for client in CLIENTS.values() for stream in client.streams]
        first_transactions = set(range(len(self._transactional_ids) * len(NODES)))
        return all(goals) and first_transactions <= self._events["read", "transactions"].keys()

    def keeps_up(self) -> bool:
        self._refresh()
        overdue = time.monotonic() - MAX_USUAL_WAIT_SECONDS
        return all(wait.end or wait.due > overdue for client in CLIENTS.values() for wait in self._waits(client))

    def stop_sending(self) -> None:
        self._process.stdin.close()

    def has_finished(self) -> bool:
        self._refresh()
        return all(wait.end for client in CLIENTS.values() for wait in self._waits(client))

    def errors(self) -> list[str]:
        return sorted(set(self._errors.read_text(errors="replace").splitlines()))

    def figures(self, began: float, ended: float, stopped: float) -> dict[str, dict]:
        """The trouble has lasted from began to ended, and the process was stopped at the third moment."""
        stored = self._read_topics()
        return {name: self._counts(name, stored) | self._times(CLIENTS[name], began, ended, stopped) for name in CLIENTS}

    def _refresh(self) -> None:
        if self._process.poll() is not None:
            raise RuntimeError(f"The clients have exited: {self._errors.read_text(errors='replace')[-1000:]}")
        with open(self._output, "rb") as output:
            output.seek(self._parsed_bytes)
            *lines, _unfinished = output.read().split(b"\n")
        for line in lines:
            self._parsed_bytes += len(line) + 1
            event, stream, number, moment = line.decode().split()
            self._events[event, stream].setdefault(int(number), []).append(float(moment))

    def _waits(self, client: Client) -> list[Wait]:
        failures = self._events["failed", client.source]
        waits = []
        for stream in client.streams:
            ends = failures | self._events[client.goal, stream]
            skipped = self._skipped(client, stream)
            for number, (due,) in self._events["due", client.source].items():
                if number not in skipped:
                    waits.append(Wait(due, ends[number][0] if number in ends else None))
        return waits

    def _skipped(self, client: Client, stream: str) -> set[int]:
        """What a consumer has passed over. Only the records of a single producer have an order."""
        if stream == client.source:
            return set()
        read = self._events["read", stream]
        latest = {number % len(NODES): number for number in sorted(read)}
        acknowledged = self._events["acknowledged", client.source]
        return {number for number in acknowledged if number not in read and number < latest.get(number % len(NODES), 0)}

    def _times(self, client: Client, began: float, ended: float, stopped: float) -> dict:
        all_waits = self._waits(client)
        waits = [wait for wait in all_waits if (wait.end or stopped) >= began]
        if not waits:
            raise RuntimeError(f"The producer {client.source} had stopped before the trouble: {self.errors()}")

        def seconds(wait: Wait) -> float:
            return (wait.end or stopped) - wait.due

        def median_ms(last: float) -> float | None:
            chosen = [seconds(wait) for wait in all_waits if last - MEDIAN_SECONDS <= wait.due <= last]
            return round(1000 * statistics.median(chosen), 1) if chosen else None

        longest = max(waits, key=seconds)
        return {
            "longest_s": round(seconds(longest), 2),
            "is_capped": longest.due < (began + ended) / 2 and (longest.end or stopped) >= ended,
            "is_unfinished": any(wait.end is None for wait in waits),
            "median_before_ms": median_ms(began),
            "median_ms": median_ms(ended),
        }

    def _counts(self, name: str, stored: dict[str, collections.Counter]) -> dict:
        client = CLIENTS[name]
        acknowledged = self._events["acknowledged", client.source]
        if name in SOURCES:
            lost = sum(number not in stored[name] for number in acknowledged)
            copies = list(stored[name].values())
        else:
            lost = sum(len(self._skipped(client, stream)) for stream in client.streams)
            copies = [len(moments) for stream in client.streams for moments in self._events["read", stream].values()]
        failed = len(self._events["failed", name])
        return {"acknowledged": len(acknowledged), "lost": lost, "doubled": sum(copies) - len(copies), "failed": failed}

    def _read_topics(self) -> dict[str, collections.Counter]:
        common = {"bootstrap.servers": SERVERS, "log_level": 0}
        if self._events["due", "transactions"].keys() != self._events["acknowledged", "transactions"].keys():
            # An open transaction would hide the committed ones behind it.
            for transactional_id in self._transactional_ids:
                Producer(common | {"transactional.id": transactional_id}).init_transactions(60)
        stored = {source: collections.Counter() for source in SOURCES}
        unread = {(topic, index) for topic in topics(self._prefix) for index in range(len(NODES))}
        own = {"group.id": "unused", "enable.auto.commit": False, "enable.partition.eof": True, "fetch.wait.max.ms": 10}
        consumer = Consumer(common | own | {"isolation.level": "read_committed"})
        consumer.assign([TopicPartition(topic, index, OFFSET_BEGINNING) for topic, index in unread])

        def has_read_all() -> bool:
            for message in consumer.consume(100_000, 0):
                if not message.error():
                    stored[message.topic().removeprefix(f"{self._prefix}-")][int(message.value())] += 1
                elif message.error().code() == KafkaError._PARTITION_EOF:
                    unread.discard((message.topic(), message.partition()))
                else:
                    raise KafkaException(message.error())
            return not unread

        try:
            require("the topics are read to their ends", has_read_all)
        finally:
            consumer.close()
        return stored
