"""Measures each trouble with each broker, and appends the cells to a file. sick.sh starts it in new namespaces."""
import contextlib
import json
import sys
import tempfile
import time
import traceback
from pathlib import Path
from typing import Iterator

import settings
from cluster import Broker, Cluster
from harness import prepare
from load import Load, topics
from network import NODES, Network
from replicas import ReplicaWatch
from troubles import TROUBLES
from waiting import require, until

HERE = Path(__file__).parent
# Long enough for a recovered node to get its leaderships back while the clients still send.
CALM_SECONDS = 3


def measure(cluster: Cluster, trouble: str, libraries: dict[str, list[str]], logs: Path, warm_up: float) -> dict:
    cluster.create({topic: replicas for name in libraries for topic, replicas in topics(f"{trouble}-{name}").items()})
    controller = cluster.active_controller()
    others = [node for node in NODES if node != controller]
    node = controller if settings.IS_CONTROLLER_SICK else others[0]
    busy_rate = settings.RESTART_RATE if trouble == "restart" else settings.BUSY_RATE
    loads = {name: Load(command, f"{trouble}-{name}", cluster, node, logs, busy_rate) for name, command in libraries.items()}
    with contextlib.ExitStack() as stack:
        strike = stack.enter_context(TROUBLES[trouble](cluster, node))
        for load in loads.values():
            stack.enter_context(load)
        require("all clients work", lambda: all(load.has_begun() for load in loads.values()))
        has_kept_up = until(lambda: all(load.keeps_up() for load in loads.values()), settings.LIMIT)
        if not has_kept_up:
            print("The clients are late even before the trouble: the machine is too busy.", file=sys.stderr)
        time.sleep(warm_up)

        with ReplicaWatch(others[1]) as watch:
            began = time.monotonic()
            strike()
            ended = time.monotonic()
            is_healed = until(
                lambda: time.monotonic() - max(ended, watch.last_under_replicated) > CALM_SECONDS,
                settings.LIMIT + CALM_SECONDS)

        for load in loads.values():
            load.stop_sending()
        # A list, so that every load reads its events up to the last moment.
        until(lambda: all([load.has_finished() for load in loads.values()]), settings.LIMIT)
        stopped = time.monotonic()

    return {
        "node": node,
        "has_kept_up": has_kept_up,
        "trouble_s": round(ended - began, 1),
        "under_replicated_s": round(watch.under_replicated_seconds, 1),
        "is_healed": is_healed,
        "clients": {name: load.figures(began, ended, stopped) for name, load in loads.items()},
        "client_errors": {name: load.errors() for name, load in loads.items()},
    }


def measure_broker(broker: Broker, network: Network, work: Path, libraries: dict[str, list[str]]) -> Iterator[dict]:
    cluster = None
    for trouble in settings.TROUBLES or TROUBLES:
        started = time.monotonic()
        label = f"{broker.name.replace('/', '_')}-{trouble}-"
        logs = Path(tempfile.mkdtemp(prefix=label, dir=settings.LOGS or work))
        warm_up = settings.JVM_WARM_UP if broker.is_apache and cluster is None else settings.WARM_UP
        try:
            if cluster is None:
                cluster = Cluster(broker, network, work / f"nodes-{logs.name[len(label):]}", logs, work / "disk.so")
                cluster.form()
            cell = measure(cluster, trouble, libraries, logs, warm_up)
        except Exception as failure:  # The cell reports it, and the other cells are still worth having.
            traceback.print_exc()
            cell = {"failure": f"{type(failure).__name__}: {failure}"}
        yield {"broker": broker.name, "trouble": trouble} | cell
        print(f"{broker.name}, {trouble}: done in {time.monotonic() - started:.0f} s", file=sys.stderr)

        # A JVM starts and warms up slowly, so its cluster goes on. Barnabas would count the next trouble as a relapse.
        if not (broker.is_apache and cell.get("is_healed")):
            cluster.destroy()
            cluster = None
    if cluster:
        cluster.destroy()


def main() -> None:
    if unknown := set(settings.TROUBLES) - TROUBLES.keys():
        sys.exit(f"Unknown troubles: {' '.join(unknown)}. There are: {' '.join(TROUBLES)}.")
    # At these rates, the optimizing compilers of three JVMs would cost much more CPU than they save.
    options = prepare("-XX:TieredStopAtLevel=1")
    network = Network()
    libraries = {
        "librdkafka": [sys.executable, "-B", str(HERE / "librdkafka_load.py")],
        "ours": [options.client_load, "sickness"],
    }
    for broker in options.brokers:
        for cell in measure_broker(broker, network, options.work, libraries):
            print(json.dumps(cell), file=options.cells, flush=True)


if __name__ == "__main__":
    main()
