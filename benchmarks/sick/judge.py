"""Finds the cells in which a broker is worse than another one, beyond the bounds of docs/operate/failover.md."""
from typing import Iterator

# A wait is clearly longer beyond both. librdkafka's timers alone move a wait by a second.
WAIT_FACTOR = 1.25
WAIT_SLACK_SECONDS = 1.5
# librdkafka's search for a new coordinator moves a wait by two seconds between runs of the same broker.
WIDER_SLACK_SECONDS = {("librdkafka", "group"): 2.5, ("librdkafka", "transactions"): 2.5}

# A retry without idempotence may double a record, except at a clean stop.
IDEMPOTENT_PRODUCERS = {"acks-all", "transactions"}
PRODUCERS = IDEMPOTENT_PRODUCERS | {"acks-1", "busy"}


def _compare(cell: dict, other: dict, library: str, client: str) -> Iterator[str]:
    ours, theirs = cell["clients"][library][client], other["clients"][library][client]
    if client == "acks-1":
        # It waits for the commit, so it may fare as badly as acks=all, which is judged by itself.
        careful = cell["clients"][library]["acks-all"]
        theirs = {key: max(theirs[key], careful[key]) for key in ("longest_s", "failed", "is_unfinished")}
    usual_wait = theirs["longest_s"]
    if ours["failed"] > theirs["failed"]:
        yield f"{ours['failed']} sends failed, against {theirs['failed']}"
    if ours["is_unfinished"] and not theirs["is_unfinished"]:
        yield f"a wait had not ended after {ours['longest_s']} s, against {theirs['longest_s']} s"
    elif ours["longest_s"] > WAIT_FACTOR * usual_wait + WIDER_SLACK_SECONDS.get((library, client), WAIT_SLACK_SECONDS):
        yield f"a wait of {ours['longest_s']} s, against {theirs['longest_s']} s"


def _judge_cell(cell: dict, others: list[dict]) -> Iterator[str]:
    for library, clients in cell["clients"].items():
        for client, figures in clients.items():
            where = f"{cell['trouble']}, {client}, {library}"
            if figures["lost"]:
                yield f"{where}: {figures['lost']} records lost"
            if figures["doubled"] and client in (PRODUCERS if cell["trouble"] == "restart" else IDEMPOTENT_PRODUCERS):
                yield f"{where}: {figures['doubled']} records doubled"
            for other in others:
                yield from (f"{where}: {text} with {other['broker']}" for text in _compare(cell, other, library, client))


def objections(cells: list[dict], broker: str) -> Iterator[str]:
    """A cell that is missing or has failed proves nothing, so it is an objection too."""
    for trouble in dict.fromkeys(cell["trouble"] for cell in cells):
        measured = {cell["broker"]: cell for cell in cells if cell["trouble"] == trouble and "failure" not in cell}
        for name in dict.fromkeys(cell["broker"] for cell in cells):
            if name not in measured:
                yield f"{trouble}: no result with {name}"
        if cell := measured.pop(broker, None):
            yield from _judge_cell(cell, list(measured.values()))
