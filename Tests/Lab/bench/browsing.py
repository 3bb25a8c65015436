"""What Chromium makes of an unplugged node: page loads, and a download."""

import contextlib
import glob
import os
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from typing import NamedTuple

from bench.children import inside
from bench.contestant import FLOATING, LARGE_SIZE, Contestant
from bench.faults import Fault
from bench.table import Figure, Row, median_and_max
from harness.chromium import Chromium, PageError
from namespace import ip

HOST = "floating.test"
# The client's link, on which the large file takes about five seconds.
RATE = "100mbit"
# Seconds before the fault, of page loads after it, and that a download may stand still.
BEFORE, AFTER, PATIENCE = 2, 1.5, 5


class Browsed(NamedTuple):
    """The longest wait in milliseconds, and how many loads or downloads never came to their end."""

    wait: float
    failed: int


@contextlib.contextmanager
def browser(contestant: Contestant, fault: Fault) -> Iterator[tuple[Chromium, str, str]]:
    """Chromium at the address of one of the victim's visitors; the victim; and a folder."""
    victim = fault.victim(contestant.wait_whole())
    client, switch = contestant.network.namespace("c"), contestant.network.switch
    ip("route", "replace", FLOATING, "dev", "eth0", "src", contestant.visitor_of(victim), inside=client)
    limit = ["root", "tbf", "rate", RATE, "burst", "128kb", "latency", "20ms"]
    subprocess.run(inside(switch, "tc", "qdisc", "replace", "dev", "c", *limit), check=True)
    try:
        with tempfile.TemporaryDirectory() as home, Chromium(client, home, {HOST: FLOATING}) as chromium:
            yield chromium, victim, home
    finally:
        subprocess.run(inside(switch, "tc", "qdisc", "delete", "dev", "c", "root"), check=True)
        ip("route", "delete", FLOATING, inside=client)
        contestant.network.mend([victim])


def load_pages(contestant: Contestant, fault: Fault) -> Browsed:
    """Loads a page with six pictures again and again, without a cache."""
    with browser(contestant, fault) as (chromium, victim, _):
        chromium.ask("Network.setCacheDisabled", cacheDisabled=True)
        chromium.open(f"http://{HOST}/gallery.html")
        strike = threading.Timer(BEFORE, fault.strike, (contestant, victim))
        struck = time.monotonic() + BEFORE
        strike.start()
        slowest, failed = 0.0, 0
        while (began := time.monotonic()) < struck + AFTER:
            try:
                chromium.open(f"http://{HOST}/gallery.html")
                is_whole = chromium.run("return [...document.images].every(image => image.naturalWidth)")
            except PageError:
                is_whole = False
            failed += not is_whole
            if time.monotonic() > struck:
                slowest = max(slowest, time.monotonic() - began)
        strike.join()
    return Browsed(1000 * slowest, failed)


def received(folder: str) -> int:
    """How many bytes of the download are on the disk."""
    while True:
        with contextlib.suppress(FileNotFoundError):
            return sum(os.path.getsize(path) for path in glob.glob(f"{folder}/*"))


def is_interrupted(chromium: Chromium) -> bool:
    """Whether Chromium waits for somebody to click Resume."""
    # Its events come with the next answer.
    chromium.run("")
    return any(event["state"] == "canceled" for event in chromium.told("Page.downloadProgress"))


def download(contestant: Contestant, fault: Fault) -> Browsed:
    """Downloads the large file. It waits until bytes come again, or until Chromium shows it as interrupted."""
    with browser(contestant, fault) as (chromium, victim, home):
        folder = f"{home}/downloads"
        chromium.ask("Page.setDownloadBehavior", behavior="allow", downloadPath=folder)
        chromium.ask("Page.navigate", url=f"http://{HOST}/large.bin")
        contestant.wait(lambda: received(folder) > 0, "the download begins")
        time.sleep(BEFORE)
        fault.strike(contestant, victim)
        size, since, longest = received(folder), time.monotonic(), 0.0
        while size != LARGE_SIZE and longest < PATIENCE and not is_interrupted(chromium):
            time.sleep(0.01)
            longest = max(longest, time.monotonic() - since)
            if (latest := received(folder)) != size:
                size, since = latest, time.monotonic()
    return Browsed(1000 * longest, size != LARGE_SIZE)


def rows_of(title: str, columns: list[list[Browsed]]) -> list[Row]:
    """The rows of one kind of visit."""
    failed = [Figure(sum(browsed.failed for browsed in column)) for column in columns]
    return [
        *median_and_max(title, [[browsed.wait for browsed in column] for column in columns]),
        Row(f"{title}, not finished", "", failed, 0),
    ]
