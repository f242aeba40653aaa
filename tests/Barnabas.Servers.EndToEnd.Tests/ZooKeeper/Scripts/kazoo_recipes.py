"""Runs kazoo's recipes against an ensemble whose servers the caller kills and restarts, and checks what they promise.

Usage: kazoo_recipes.py HOSTS

It prints "done" after each line of input: "progress" waits until every recipe has made some, and "crash" lets a process die that holds the lock. At the end
of the input it makes the final checks and prints "ok" with the counts. A broken promise ends it with exit code 1.
"""
import collections
import itertools
import logging
import os
import subprocess
import sys
import threading
import time
import traceback

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import ConnectionLoss, NodeExistsError, NoNodeError, SessionExpiredError
from kazoo.retry import KazooRetry

HOSTS = sys.argv[1].split(",")
BOUND_SECONDS = 150
STEPS_IN_A_ROUND = 5
CRASHING_SECONDS = 4

logging.disable(logging.WARNING)
stopping = threading.Event()
steps = collections.Counter()
threads, watchers = [], []


def check(condition, message):
    if not condition:
        print(f"FAILED: {message} {dict(steps)}", flush=True)
        os._exit(1)


def wait_for(what, reached):
    deadline = time.monotonic() + BOUND_SECONDS
    while not reached():
        check(time.monotonic() < deadline, f"timed out waiting for {what}: {watchers}")
        time.sleep(0.05)


def connect(hosts=HOSTS, timeout=240, expires=False):
    """Unless it is meant to expire, a session has to outlast every kill."""
    retry = dict(max_tries=-1, delay=0.05, max_delay=0.3, ignore_expire=False)
    client = KazooClient(",".join(hosts), timeout=timeout, connection_retry=KazooRetry(**retry), command_retry=KazooRetry(**retry))
    client.add_listener(lambda state: check(expires or state != KazooState.LOST, "a session was lost"))
    client.start(BOUND_SECONDS)
    return client


def repeat(name, step):
    def run():
        try:
            while not stopping.wait(0.01):
                step()
                steps[name] += 1
        except BaseException:
            check(False, f"{name}: {traceback.format_exc()}")

    steps[name] = 0
    threads.append(threading.Thread(target=run, daemon=True))
    threads[-1].start()


def latest(client, path):
    client.retry(client.sync, path)
    return client.retry(client.get, path)


def children(client, path):
    client.retry(client.sync, path)
    return client.retry(client.get_children, path)


def create(client, path, **options):
    """An attempt whose response was lost may have created the znode."""
    try:
        client.retry(client.create, path, **options)
    except NodeExistsError:
        pass


class Exclusive:
    """Work for the holder of a lock: it increments a number without a version, which is safe only if nobody else does."""

    def __init__(self, path):
        self.path, self.holder, self.turns, self.token = path, threading.Lock(), 0, -1
        self.times = []
        create(admin, path, value=b"0")

    def work(self, client, lock):
        check(self.holder.acquire(blocking=False), f"{lock.path} has two holders")
        self.times.append(time.monotonic())
        token = int(lock.node[-10:])
        check(token > self.token, f"{lock.path} went to number {token} after {self.token}")
        # No sync: the server that showed the lock to be free has everything that the last holder wrote.
        seen = int(client.retry(client.get, self.path)[0])
        check(seen == self.turns, f"the holder of {lock.path} read {seen} after {self.turns} was acknowledged")
        client.retry(client.set, self.path, b"%d" % (seen + 1))
        self.turns, self.token = seen + 1, token
        self.holder.release()


def contend(client):
    lock = client.Lock("/lock")
    with lock:
        locked.work(client, lock)


def stand_for_election(client):
    election = client.Election("/election")
    election.run(elected.work, client, election.lock)


def count(client):
    """The recipe repeats an increment whose response was lost, so it may skip a value."""
    counter = client.Counter("/counter")
    counter += 1
    counted.append(counter.post_value)


def transfer(client):
    """A multi moves one unit between two znodes, or none."""
    try:
        (left, left_stat), (right, right_stat) = client.get("/left"), client.get("/right")
        multi = client.transaction()
        multi.set_data("/left", b"%d" % (int(left) - 1), left_stat.version)
        multi.set_data("/right", b"%d" % (int(right) + 1), right_stat.version)
        multi.commit()
    except ConnectionLoss:
        pass


def enqueue(client):
    item = b"%d" % next(items)
    try:
        client.Queue("/queue").put(item)
        enqueued.append(item)
    except ConnectionLoss:
        pass


def publish(client):
    """Changes a znode and a list of children, for the watchers."""
    number = steps["publish"] + 1
    client.retry(client.set, "/value", b"%d" % number)
    create(client, f"/members/{number}", ephemeral=True)
    try:
        client.retry(client.delete, f"/members/{number - 1}")
    except NoNodeError:
        pass


class Watcher:
    def __init__(self, client):
        self.client, self.value, self.members = client, 0, []
        client.DataWatch("/value", self.on_value)
        self.children_watch = client.ChildrenWatch("/members", self.on_members)
        client.add_listener(self.on_state)

    def on_state(self, state):
        # If the connection drops right after a response, kazoo's ChildrenWatch can take its watch for set, and then never reads again.
        if state == KazooState.CONNECTED and self.children_watch._watch_established:
            self.client.handler.spawn(self.children_watch._get_children)

    def on_value(self, data, stat, event):
        check(int(data) >= self.value, f"a watcher went back from {self.value} to {data}")
        self.value = int(data)

    def on_members(self, names):
        self.members = names

    def __repr__(self):
        watches = [*self.client._data_watchers, *self.client._child_watchers]
        return f"<value {self.value}, members {self.members}, watches {watches}, stopped by a missing znode: {self.children_watch._stopped}>"


def crash_with_lock():
    """Runs in a process of its own. Prints a time at which it held the lock, and after which the ensemble heard from its session."""
    client = connect(timeout=CRASHING_SECONDS, expires=True)
    while True:
        lock = client.Lock("/lock")
        try:
            lock.acquire()
            held = time.monotonic()
            client.retry(client.set, f"/lock/{lock.node}", b"")
        except (SessionExpiredError, NoNodeError):
            continue
        print(held, flush=True)
        os._exit(0)


if sys.argv[2:] == ["crash"]:
    crash_with_lock()

admin = connect()
locked, elected = Exclusive("/locked"), Exclusive("/elected")
for path in "/counter", "/left", "/right", "/value", "/members", "/queue":
    create(admin, path, value=b"0")
counted, enqueued, crashes, items = [], [], [], itertools.count()

# A client that stays with each server, so that every server has a contender and a watcher, and two that move.
clients = [connect([host]) for host in HOSTS] + [connect(), connect()]
watchers += [Watcher(client) for client in clients]
for number, client in enumerate(clients):
    repeat(f"lock {number}", lambda client=client: contend(client))
    repeat(f"election {number}", lambda client=client: stand_for_election(client))
for number, client in enumerate(clients[-2:]):
    repeat(f"counter {number}", lambda client=client: count(client))
    repeat(f"transfer {number}", lambda client=client: transfer(client))
repeat("queue", lambda: enqueue(clients[-1]))
repeat("publish", lambda: publish(clients[-2]))

for line in sys.stdin:
    if line.strip() == "crash":
        crashes.append(float(subprocess.check_output([sys.executable, __file__, sys.argv[1], "crash"], timeout=BOUND_SECONDS)))
    else:
        before = dict(steps)
        wait_for("every recipe to make progress", lambda: all(steps[name] >= done + STEPS_IN_A_ROUND for name, done in before.items()))
    print("done", flush=True)

stopping.set()
wait_for("the recipes to stop", lambda: not any(thread.is_alive() for thread in threads))
last = steps["publish"]
wait_for("the watchers to see the last value", lambda: all((watcher.value, watcher.members) == (last, [str(last)]) for watcher in watchers))
for held in crashes:
    check(not any(held < began < held + CRASHING_SECONDS - 0.1 for began in locked.times), "the lock was given away before its holder's session had timed out")
check(len(set(counted)) == len(counted), "the counter gave out a value twice")
for client in clients[:len(HOSTS)]:
    for work in locked, elected:
        check(int(latest(client, work.path)[0]) == work.turns, f"{work.path} is not at {work.turns}")
    check(children(client, "/lock") + children(client, "/election") == [], "a contender was left behind")
    check(int(latest(client, "/counter")[0]) >= max(counted), "the counter lost an increment")
    (left, left_stat), (right, _) = latest(client, "/left"), latest(client, "/right")
    check(-int(left) == int(right) == left_stat.version > 0, f"a multi was applied in part: {left}, {right}")
    queued = [int(result.get()[0]) for result in [client.get_async(f"/queue/{name}") for name in sorted(children(client, "/queue"))]]
    check(queued == sorted(set(queued)), "the queue has an item twice or out of order")
    check(set(map(int, enqueued)) <= set(queued), "the queue lost an item")
print(f"ok {dict(steps)}", flush=True)
os._exit(0)
