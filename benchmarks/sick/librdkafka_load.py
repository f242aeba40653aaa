"""The six clients with librdkafka. load.py describes them and their output; SicknessLoad.cs has them with our client."""
import argparse
import itertools
import os
import sys
import threading
import time
from typing import Callable

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Message, Producer, TopicPartition

import settings

PARTITIONS = 3
OPEN_SECONDS = 1
COMMIT_SECONDS = 0.5

parser = argparse.ArgumentParser()
for option in ("--bootstrap-server", "--prefix", "--rack"):
    parser.add_argument(option, required=True)
for option in ("--groups", "--transactional-ids"):
    parser.add_argument(option, required=True, nargs="+")
for option in ("--rate", "--busy-rate"):
    parser.add_argument(option, required=True, type=int)
options = parser.parse_args()
# The default backoff grows to 10 s, so chance would decide when a client finds a node that has returned.
common = {"bootstrap.servers": options.bootstrap_server, "log_level": 0, "reconnect.backoff.max.ms": 1000}
common |= settings.LIBRDKAFKA
stopping = threading.Event()


def note(event: str, stream: str, number: int, moment: float | None = None) -> None:
    os.write(sys.stdout.fileno(), f"{event} {stream} {number} {moment or time.monotonic():.4f}\n".encode())


def produce(stream: str, rate: int, own: dict) -> None:
    def on_delivery(error: object, message: Message) -> None:
        note("failed" if error else "acknowledged", stream, int(message.value()))

    producer = Producer(common | own | {"on_delivery": on_delivery})
    began = time.monotonic()
    for number in itertools.takewhile(lambda _: not stopping.is_set(), itertools.count()):
        due = began + number / rate
        while (early := due - time.monotonic()) > 0:
            producer.poll(max(early, 0.001))
        note("due", stream, number, due)
        producer.produce(f"{options.prefix}-{stream}", str(number), partition=number % PARTITIONS)
    producer.flush()


def try_transaction(producer: Producer, numbers: range, due: float) -> bool:
    producer.begin_transaction()
    try:
        for number in numbers:
            producer.produce(f"{options.prefix}-transactions", str(number), partition=number % PARTITIONS)
        time.sleep(max(0, due - time.monotonic()))
        producer.commit_transaction()
        return True
    except KafkaException as failure:
        print(f"transactions: {failure}", file=sys.stderr)
        producer.abort_transaction()
        return False


def transact(index: int, transactional_id: str) -> None:
    producer = Producer(common | {"transactional.id": transactional_id})
    # Otherwise librdkafka looks the topic up only a second after the first record.
    producer.list_topics(f"{options.prefix}-transactions")
    producer.init_transactions()
    firsts = itertools.count(index * PARTITIONS, len(options.transactional_ids) * PARTITIONS)
    for first in itertools.takewhile(lambda _: not stopping.is_set(), firsts):
        numbers = range(first, first + PARTITIONS)
        due = time.monotonic() + OPEN_SECONDS
        for number in numbers:
            note("due", "transactions", number, due)
        while not try_transaction(producer, numbers, due):
            time.sleep(COMMIT_SECONDS)
        for number in numbers:
            note("acknowledged", "transactions", number)


def read(stream: str, messages: list[Message]) -> list[int]:
    for error in filter(None, (message.error() for message in messages)):
        print(f"{stream}: {error}", file=sys.stderr)
    numbers = [int(message.value()) for message in messages if not message.error()]
    for number in numbers:
        note("read", stream, number)
    return numbers


def new_consumer(own: dict) -> Consumer:
    return Consumer(common | {"enable.auto.commit": False, "auto.offset.reset": "earliest"} | own)


def consume(stream: str, source: str, own: dict) -> None:
    # The Python client demands a group even of a consumer that never joins it.
    consumer = new_consumer({"group.id": "unused"} | own)
    consumer.assign([TopicPartition(f"{options.prefix}-{source}", index, OFFSET_BEGINNING) for index in range(PARTITIONS)])
    while True:
        read(stream, consumer.consume(1))


def consume_and_commit(stream: str, group: str) -> None:
    consumer = new_consumer({"group.id": group})
    consumer.subscribe([f"{options.prefix}-acks-all"])
    uncommitted: list[int] = []
    while True:
        uncommitted += read(stream, consumer.consume(1000, COMMIT_SECONDS))
        if not uncommitted:
            continue
        try:
            errors = [one.error for one in consumer.commit(asynchronous=False) if one.error]
        except KafkaException as failure:
            errors = [failure]
        if errors:
            print(f"{stream}: {errors[0]}", file=sys.stderr)
            continue
        for number in uncommitted:
            note("committed", stream, number)
        uncommitted.clear()


def start(client: Callable[..., None], *arguments: object) -> None:
    threading.Thread(target=client, args=arguments).start()


start(produce, "acks-all", options.rate, {"enable.idempotence": True})
start(produce, "acks-1", options.rate, {"acks": 1})
# Without a limit on the requests in flight, their backlog at a slow disk would outlast the trouble.
start(produce, "busy", options.busy_rate, {"enable.idempotence": False, "linger.ms": 0, "max.in.flight": 5})
for index, one in enumerate(options.transactional_ids):
    start(transact, index, one)
start(consume, "transactions", "transactions", {"isolation.level": "read_committed"})
start(consume, "rack", "acks-all", {"isolation.level": "read_uncommitted", "client.rack": options.rack})
for index, one in enumerate(options.groups):
    start(consume_and_commit, f"group-{index}", one)
sys.stdin.read()
stopping.set()
