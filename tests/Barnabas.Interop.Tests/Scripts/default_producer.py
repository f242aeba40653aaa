"""A kafka-python producer with its defaults, which goes on until its standard input closes.

Usage: default_producer.py BOOTSTRAP TOPIC PARTITIONS

Message n goes to partition n mod PARTITIONS with value n. Standard output gets "A partition offset n" for each
acknowledged message. The defaults are acks=1 and no retries, so sends may fail, and such a send promises nothing.
"""
import itertools
import sys
import threading

from kafka import KafkaProducer

BOOTSTRAP, TOPIC, PARTITIONS = sys.argv[1], sys.argv[2], int(sys.argv[3])
stop = threading.Event()
room = threading.Semaphore(100)
printing = threading.Lock()
threading.Thread(target=lambda: (sys.stdin.read(), stop.set()), daemon=True).start()


def report(number, place):
    # The sending thread calls this too, if the acknowledgement arrives before the callback is added.
    with printing:
        print("A", place.partition, place.offset, number, flush=True)


producer = KafkaProducer(bootstrap_servers=BOOTSTRAP.split(","))
for n in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
    room.acquire()
    sending = producer.send(TOPIC, str(n).encode(), partition=n % PARTITIONS)
    sending.add_callback(report, n)
    sending.add_both(lambda _: room.release())
producer.flush(120)
producer.close()
