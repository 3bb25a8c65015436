"""Two linked homes in the lab's Internet: DNS failover, a changed page, a first copy beside rsync, and an idle link.

The homes are 50 ms apart (round trip), and the publisher's line carries 20 Mbit/s. Bramble's time for a copy runs from
the start of `bramble publish` until the other home serves the site, so it includes the import and the syncs to both
disks. rsync talks to its own daemon, without encryption or a sync. Failover uses the default timers and Knot as the
provider. Prints a table and writes .build/bench/homes.json. A figure that misses its target is no failure of this
program.
"""

import argparse
import contextlib
import os
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from bench import table
from bench.children import HarnessError, inside
from bench.demands import demand
from bench.progress import say
from bench.site_nodes import MEGABYTE, make_site, write_version
from bench.table import NONE, Figure, Row
from bench_publish import RSYNC, publish
from harness.dns_failover import at_knot, set_all, wait_standby
from harness.internet import Internet
from harness.internet_homes import Home
from node import BRAMBLE, PROJECT, NoAnswer

OUTPUT = os.path.join(PROJECT, ".build", "bench", "homes.json")
NAME = "www.example.org"
ROUND_TRIP = 0.05
MBITS = 20
FILE_SIZE = 20_000
RSYNC_PORT = 873
DAY = 86400
TIMEOUT = 600
PARTS = ("page", "copy", "idle", "failover")


class Plan(NamedTuple):
    """How much is measured."""

    nodes: int
    megabytes: int
    changes: int
    cuts: int
    # Seconds to wait before an idle measurement, and its length.
    settle: float
    idle: float


FULL = Plan(nodes=3, megabytes=200, changes=10, cuts=5, settle=20, idle=120)
SHORT = Plan(nodes=1, megabytes=2, changes=2, cuts=1, settle=3, idle=10)


def seconds_until(done: Callable[[], bool], what: str, began: float, interval: float) -> float:
    """Polls until something is true, and returns the time since `began`."""
    while not done():
        if time.monotonic() > began + TIMEOUT:
            raise HarnessError(f"not true after {TIMEOUT} s: {what}")
        time.sleep(interval)
    return time.monotonic() - began


def serves(home: Home, version: str) -> bool:
    """Whether a home serves this version at its floating address."""
    try:
        return home.http("/version.txt").body == version.encode()
    except NoAnswer:
        return False


class Times(NamedTuple):
    """The seconds from the start of `bramble publish` until the first home serves a site, and until the other does."""

    local: float
    total: float


def time_bramble(source: Home, target: Home, folder: str, version: str, interval: float) -> Times:
    """Publishes a version, and waits until the other home serves it."""
    write_version(folder, version)
    # Publishing waits for the disk, and would pay for what others have written before.
    os.sync()
    began = time.monotonic()
    publish(source.nodes[0], folder)
    local = time.monotonic() - began
    total = seconds_until(lambda: serves(target, version), f"{target.name} serves {version}", began, interval)
    return Times(local, total)


def time_rsync(source: Home, target: Home, folder: str) -> float:
    """The seconds that rsync takes over the same lines."""
    command = ["rsync", "-a", "--delete", f"{folder}/", f"rsync://{target.public_address}/site/"]
    os.sync()
    began = time.monotonic()
    subprocess.run(inside(source.client, *command), check=True, timeout=TIMEOUT)
    return time.monotonic() - began


def start_rsync(home: Home) -> None:
    """Starts rsync's daemon on the leader's machine. It ends with the lab."""
    path, settings = Path(home.directory, "rsynced"), Path(home.directory, "rsyncd.conf")
    path.mkdir()
    # Looking up the client's name would add seconds to rsync's times.
    settings.write_text("reverse lookup = no\nforward lookup = no\n" + RSYNC.format(path=path), encoding="utf-8")
    command = ["rsync", "--daemon", "--no-detach", f"--config={settings}"]
    subprocess.Popen(inside(home.wait_formed().namespace, *command), stdin=subprocess.DEVNULL)
    home.router.forward(80, 443, RSYNC_PORT)
    listing = inside(home.client, "rsync", f"rsync://{home.wait_formed().address}/")
    home.wait_until(lambda: subprocess.run(listing, capture_output=True, check=False).returncode == 0, "rsync listens")


def changes(title: str, home: Home, parents: Home, folder: str, plan: Plan) -> list[Row]:
    """Changes one page of a site that both homes have."""
    ours, local, theirs = [], [], []
    for change in range(plan.changes):
        # rsync overlooks a change that keeps the size within one second.
        times = time_bramble(home, parents, folder, title + "." * change, 0.005)
        ours.append(1000 * times.total)
        local.append(1000 * times.local)
        theirs.append(1000 * time_rsync(home, parents, folder))
        say(f"{title}: {ours[-1]:.0f} ms, rsync {theirs[-1]:.0f} ms")
    inside_home = Row(f"{title}, inside the first home, median", "ms", [Figure(statistics.median(local)), NONE])
    return [*table.median_and_max(title, [ours, theirs], 1000, 1000), inside_home]


def small_site(home: Home, parents: Home) -> str:
    """Gives both homes a site of 20 files, and returns its folder."""
    small = f"{home.directory}/small"
    make_site(small, 20, FILE_SIZE)
    time_bramble(home, parents, small, "small", 0.1)
    time_rsync(home, parents, small)
    return small


def copies(home: Home, parents: Home, plan: Plan) -> list[Row]:
    """The first copy of a large site, and changes in it."""
    large, files = f"{home.directory}/large", plan.megabytes * MEGABYTE // FILE_SIZE
    make_site(large, files, FILE_SIZE)
    ours, theirs = time_bramble(home, parents, large, "large", 0.1), time_rsync(home, parents, large)
    say(f"first copy: {ours.total:.1f} s, rsync {theirs:.1f} s")
    title = f"first copy of {plan.megabytes} MB over {MBITS} Mbit/s"
    first = Row(title, "s", [Figure(ours.total), Figure(theirs)], 1.1 * theirs)
    inside_home = Row("first copy, inside the first home", "s", [Figure(ours.local), NONE])
    return [*changes(f"one changed page of {files}", home, parents, large, plan), first, inside_home]


def files_of(*homes: Home) -> dict[Path, tuple[int, int]]:
    """The time and size of all that the nodes keep on their cards, including their logs."""
    paths = []
    for node in (node for home in homes for node in home.nodes):
        paths += [Path(node.log_path), Path(node.config_path), Path(node.data_path)]
        paths += Path(node.data_path).rglob("*")
    files = {}
    for path in paths:
        # A temporary file may be gone already. Its folder's time shows that write.
        with contextlib.suppress(FileNotFoundError):
            status = path.lstat()
            files[path] = (status.st_mtime_ns, status.st_size)
    return files


def idle(title: str, home: Home, parents: Home, plan: Plan, megabytes: float | None) -> list[Row]:
    """The traffic on the second home's line, and the writes in both homes, while nothing happens."""
    time.sleep(plan.settle)
    files, sent, began = files_of(home, parents), parents.line.bytes(), time.monotonic()
    time.sleep(plan.idle)
    per_day = (parents.line.bytes() - sent) / (time.monotonic() - began) * DAY / MEGABYTE
    written = sorted({str(path) for path, _ in files.items() ^ files_of(home, parents).items()})
    say(f"{title}: {per_day:.1f} MB a day, written: {', '.join(written) or 'nothing'}")
    return [
        Row(f"{title}, traffic", "MB a day", [Figure(per_day), NONE], megabytes),
        Row(f"{title}, written in {plan.idle:g} s", "files", [Figure(len(written)), NONE], 0),
    ]


def failovers(internet: Internet, home: Home, parents: Home, plan: Plan) -> list[Row]:
    """Turns on `[dns]`, and cuts the first home off again and again."""

    def until_named(place: Home) -> float:
        def is_named() -> bool:
            return internet.dns.records(NAME) == [place.public_address]

        return seconds_until(is_named, f"{NAME} points to {place.name}", time.monotonic(), 0.1)

    internet.start_stun()
    # A short `fail_back` only shortens the wait between two cuts.
    set_all(home, at_knot(internet, names=[NAME], fail_back="5s"))
    until_named(home)
    wait_standby(home, parents)
    rows = idle("idle link with DNS failover", home, parents, plan, None)
    times = []
    for cut in range(plan.cuts):
        if cut:
            internet.restore()
            until_named(home)
            wait_standby(home, parents)
            # The cuts fall on different moments between two probes.
            time.sleep(plan.settle / 2 + 1.3 * cut)
        internet.cut(home)
        times.append(until_named(parents))
        say(f"cut {cut + 1}/{plan.cuts}: {times[-1]:.1f} s")
    return table.median_and_max("home cut off, until the record is changed", [times, []], 30, 30, "s") + rows


def measure(plan: Plan, parts: list[str]) -> list[Row]:
    """The rows of these parts, with the same two homes."""
    with Internet() as internet:
        home, parents = internet.add_home("home", plan.nodes), internet.add_home("parents")
        home.line.shape(delay=ROUND_TRIP / 2, mbits=MBITS)
        internet.start()
        internet.link(home, parents)
        start_rsync(parents)
        small = small_site(home, parents)
        steps = {
            "page": lambda: changes("one changed page of 20", home, parents, small, plan),
            "copy": lambda: copies(home, parents, plan),
            "idle": lambda: idle("idle link", home, parents, plan, 10),
            "failover": lambda: failovers(internet, home, parents, plan),
        }
        return [row for part in PARTS if part in parts for row in steps[part]()]


def main() -> int:
    """Measures, and prints the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--short", action="store_true", help="small sizes and few runs, to see that it works")
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS, help="the parts to measure")
    parser.add_argument("--output", default=OUTPUT, help="where the JSON goes")
    options = parser.parse_args()
    demand("bench-homes", "rsync", "tc", "knotd", "unbound", "turnserver")
    plan = SHORT if options.short else FULL
    try:
        rows = measure(plan, options.only)
    except HarnessError as error:
        print(f"bench-homes: {error}", file=sys.stderr)
        return 1
    titles = ["bramble", "rsync"]
    table.write(options.output, titles, rows, {"binary": BRAMBLE, "plan": plan._asdict()})
    print(f"\n{table.text(titles, rows)}\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
