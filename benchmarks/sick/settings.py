"""The variables that sick.sh describes."""
import os


def _number(name: str, default: float) -> float:
    return float(os.environ.get(name) or default)


DURATION = _number("DURATION", 15)
PAUSE = _number("PAUSE", 4)
STALL_EVERY = _number("STALL_EVERY", 5)
BACKLOG = _number("BACKLOG", 300)
LINK = _number("LINK", 50)
WARM_UP = _number("WARM_UP", 3)
JVM_WARM_UP = _number("JVM_WARM_UP", 10)
LIMIT = _number("LIMIT", 30)
RATE = int(_number("RATE", 15))
BUSY_RATE = int(_number("BUSY_RATE", 600))
# A handover takes only milliseconds, and at the usual rate it often finds no record in flight.
RESTART_RATE = int(_number("RESTART_RATE", 8000))
TROUBLES = os.environ.get("TROUBLES", "").split()
IS_CONTROLLER_SICK = os.environ.get("SICK") == "controller"
LIBRDKAFKA = dict(setting.split("=", 1) for setting in os.environ.get("LIBRDKAFKA", "").split())
LOGS = os.environ.get("LOGS")
