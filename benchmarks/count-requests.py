#!/usr/bin/env python3
"""count-requests.py PORT STORE-PORT: relays connections on loopback to an S3 server, so that backup.sh can count each broker's requests.

Prints a line for each request: the time in seconds since 1970, the access key that signed it, the method and the path.
"""
import asyncio
import re
import sys
import time

# A client sends a request only after the last response, and its head with one write, so the head begins a read.
HEAD = re.compile(rb"([A-Z]+) (/\S*) HTTP/1\.1\r\n.*?Credential=([^/]+)/", re.DOTALL)


async def copy(reader, writer):
    try:
        while data := await reader.read(1 << 20):
            if head := HEAD.match(data):
                method, path, key = (part.decode() for part in head.groups())
                print(f"{time.time():.3f} {key} {method} {path}", flush=True)
            writer.write(data)
            await writer.drain()
    except ConnectionError:
        pass  # A broker was killed.
    finally:
        writer.close()


async def relay(from_broker, to_broker):
    from_store, to_store = await asyncio.open_connection("127.0.0.1", int(sys.argv[2]))
    await asyncio.gather(copy(from_broker, to_store), copy(from_store, to_broker))


async def main():
    server = await asyncio.start_server(relay, "127.0.0.1", int(sys.argv[1]))
    await server.serve_forever()


asyncio.run(main())
