#!/usr/bin/env python3
"""The helpers of mirror.sh. They use only loopback.

mirror.py orders COUNT                       prints orders as JSON, one a line
mirror.py relay PORT TARGET-PORT DELAY-MS    relays connections, and adds that much to each round trip
mirror.py watch PORT TOPIC PARTITIONS RECORDS PID SECONDS
    Waits until the topic has all records, or for that many seconds after its first. Prints how many it has, and the seconds and the CPU
    seconds of the process since it was last seen empty, and the peak resident KiB of the process.
"""
import asyncio
import json
import os
import random
import re
import socket
import struct
import sys
import time
import uuid

MAX_START_SECONDS = 180


def orders(count):
    dice = random.Random(1)
    for number in range(int(count)):
        lines = [
            {"sku": f"SKU-{dice.randrange(10**5)}", "quantity": dice.randrange(1, 9), "price": dice.randrange(10**4) / 100}
            for _ in range(dice.randrange(1, 6))
        ]
        order = {"id": str(uuid.UUID(int=dice.getrandbits(128))), "at": 1_790_000_000_000 + number * 37, "lines": lines}
        print(json.dumps(order | {"status": dice.choice(["new", "paid", "shipped"])}))


async def delay(reader, writer, seconds):
    # Bytes travel side by side, as on a long line, so the delay does not limit the rate.
    under_way = asyncio.Queue(maxsize=256)

    async def receive():
        try:
            while data := await reader.read(1 << 20):
                await under_way.put((time.monotonic() + seconds, data))
        except ConnectionError:
            pass  # The copier was killed.
        await under_way.put(None)

    receiving = asyncio.create_task(receive())
    try:
        while piece := await under_way.get():
            await asyncio.sleep(piece[0] - time.monotonic())
            writer.write(piece[1])
            await writer.drain()
    except ConnectionError:
        receiving.cancel()
    finally:
        writer.close()


def relay(port, target, delay_ms):
    async def connect(from_client, to_client):
        from_broker, to_broker = await asyncio.open_connection("127.0.0.1", int(target), limit=1 << 20)
        each_way = int(delay_ms) / 2000
        await asyncio.gather(delay(from_client, to_broker, each_way), delay(from_broker, to_client, each_way))

    async def serve():
        await (await asyncio.start_server(connect, "127.0.0.1", int(port))).serve_forever()

    asyncio.run(serve())


def watch(port, topic, partitions, records, pid, seconds):
    partitions = int(partitions)

    # ListOffsets v1, for the end of each partition.
    request = struct.pack(f">hhihiih{len(topic)}si", 2, 1, 0, -1, -1, 1, len(topic), topic.encode(), partitions)
    request += b"".join(struct.pack(">iq", index, -1) for index in range(partitions))
    broker = socket.create_connection(("127.0.0.1", int(port)))
    responses = broker.makefile("rb")

    def sample():
        broker.sendall(struct.pack(">i", len(request)) + request)
        response = responses.read(struct.unpack(">i", responses.read(4))[0])
        ends = struct.iter_unpack(">ihqq", response[14 + len(topic):])
        with open(f"/proc/{pid}/stat") as stat:
            fields = stat.read().rpartition(")")[2].split()
        if fields[0] == "Z":
            sys.exit("The copier has exited.")
        cpu = (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
        return sum(end for _, error, _, end in ends if error == 0), time.monotonic(), cpu

    first = empty = last = sample()
    while last[0] < int(records) and last[1] - empty[1] < float(seconds):
        time.sleep(0.05 if partitions < 100 else 0.2)
        last = sample()
        if last[0] == 0:
            empty = last
            if last[1] - first[1] > MAX_START_SECONDS:
                sys.exit("No record has arrived.")
    with open(f"/proc/{pid}/status") as status:
        peak = re.search(r"VmHWM:\s*(\d+)", status.read())[1]
    print(last[0], last[1] - empty[1], last[2] - empty[2], peak)


if __name__ == "__main__":
    command = {"orders": orders, "relay": relay, "watch": watch}.get(sys.argv[1] if sys.argv[1:] else None) or sys.exit(__doc__)
    command(*sys.argv[2:])
