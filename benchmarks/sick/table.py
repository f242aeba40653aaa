"""The cells as a Markdown table: a row for each trouble and broker."""
from typing import Callable, Iterator

CLIENTS = {
    "acks-all": "`acks=all`", "acks-1": "`acks=1`", "busy": "busy", "transactions": "transactions", "group": "group", "rack": "rack"}
COLUMNS = ["trouble", "broker", *CLIENTS.values(), "median, ms", "lost", "doubled", "under-replicated, s"]
LEGEND = """\
The six clients' columns have the longest wait in seconds. Each pair is librdkafka / our client.
† The wait ended only after the trouble had, so a longer trouble may make it longer. > It had not ended when the measurement did.
The median is that of `acks=all` in the trouble's last 3 s. Lost and doubled records are of `acks=1`, unless a client is named."""


def _pair(cell: dict, client: str, describe: Callable[[dict], str]) -> str:
    return " / ".join(describe(clients[client]) for clients in cell["clients"].values())


def _wait(figures: dict) -> str:
    if figures["is_unfinished"]:
        return f">{figures['longest_s']:.0f}"
    return f"{figures['longest_s']:.1f}{'†' if figures['is_capped'] else ''}"


def _median(figures: dict) -> str:
    return "?" if figures["median_ms"] is None else f"{figures['median_ms']:,.0f}"


def _counts(cell: dict, count: str) -> list[str]:
    return [
        ("" if client == "acks-1" else f"{title}: ") + _pair(cell, client, lambda figures: str(figures[count]))
        for client, title in CLIENTS.items() if any(clients[client][count] for clients in cell["clients"].values())]


def _figures(cell: dict) -> list[str]:
    if "failure" in cell:
        return ["failed", *[""] * (len(COLUMNS) - 3)]
    refused = [f"sends failed: {count}" for count in _counts(cell, "failed")]
    return [
        *(_pair(cell, client, _wait) for client in CLIENTS),
        _pair(cell, "acks-all", _median),
        "; ".join(_counts(cell, "lost") + refused) or "0",
        "; ".join(_counts(cell, "doubled")) or "0",
        f"{'' if cell['is_healed'] else '>'}{cell['under_replicated_s']:.0f}",
    ]


def lines(cells: list[dict]) -> Iterator[str]:
    yield f"| {' | '.join(COLUMNS)} |"
    yield "|---" * len(COLUMNS) + "|"
    for trouble in dict.fromkeys(cell["trouble"] for cell in cells):
        for index, cell in enumerate(cell for cell in cells if cell["trouble"] == trouble):
            yield f"| {' | '.join(['' if index else trouble, cell['broker'], *_figures(cell)])} |"
    yield ""
    yield LEGEND
