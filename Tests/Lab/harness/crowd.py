"""Visitors who keep requesting an app's page."""

import contextlib
import threading
import time
from collections.abc import Iterator

from harness.programs import ask
from lab import FLOATING, Lab
from node import NoAnswer


class Crowd:
    """What visitors got who ask again and again."""

    def __init__(self) -> None:
        self.times: list[float] = []
        self.apps: list[str] = []
        self.failures: list[str] = []


@contextlib.contextmanager
def crowd(
    lab: Lab, path: str = "/guestbook/?wait=0.005", visitors: int = 6, method: str = "GET", address: str = FLOATING
) -> Iterator[Crowd]:
    """Has visitors ask for as long as the block lasts."""
    stop, seen = threading.Event(), Crowd()

    def visit() -> None:
        while not stop.is_set():
            began = time.monotonic()
            try:
                seen.apps.append(ask(lab, path, method=method, address=address, timeout=30)["app"])
            except (NoAnswer, AssertionError) as error:
                seen.failures.append(f"{error}")
            seen.times.append(time.monotonic() - began)

    threads = [threading.Thread(target=visit) for _ in range(visitors)]
    for thread in threads:
        thread.start()
    try:
        yield seen
    finally:
        stop.set()
        for thread in threads:
            thread.join()
