"""A first sync and a one-file sync to a bucket in Garage: a mirror beside `rclone sync`, on the same node.

The first sync runs from the start of `bramble config set`, and a one-file sync from the moment at which the node serves
the new file. Both end when `status` says that the bucket has the release. For rclone, the time is that of its command,
with the options that make it fastest. Prints a table and writes .build/bench/mirror.json. A figure that misses its
target is no failure of this program.
"""

import argparse
import hashlib
import os
import random
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

from bench import table
from bench.children import HarnessError, inside
from bench.demands import demand
from bench.progress import say
from harness.alert_services import inline_table
from harness.cluster_settings import config
from harness.garage import BUCKET, KEY_ID, REGION, SECRET, Garage, garage
from lab import Lab
from node import BRAMBLE, PROJECT, Node

OUTPUT = os.path.join(PROJECT, ".build", "bench", "mirror.json")
CHANGES_PER_RUN = 3
TIMEOUT = 120


def wait(is_done: Callable[[], bool], interval: float) -> float:
    """The time at which something has become true."""
    deadline = time.monotonic() + TIMEOUT
    while not is_done():
        if time.monotonic() > deadline:
            raise HarnessError(f"the sync isn't done after {TIMEOUT} s")
        time.sleep(interval)
    return time.monotonic()


def is_current(node: Node) -> bool:
    return [mirror["state"] for mirror in node.status().report.get("mirrors", [])] == ["current"]


def start_publishing(node: Node, site: Path) -> subprocess.Popen:
    return subprocess.Popen(node.command("publish", str(site), "--socket", node.socket_path), stdout=subprocess.DEVNULL)


def first_sync(node: Node, bucket: Garage, prefix: str) -> float:
    """The seconds until a mirror with a new prefix has the site."""
    began = time.monotonic()
    config(node, "set", "mirror.spare", inline_table(bucket.fields(direct=True, region=REGION, prefix=prefix)))
    return wait(lambda: is_current(node), 0.05) - began


def one_file_sync(node: Node, site: Path) -> float:
    """The seconds from the activation of a changed front page until the mirror has it."""
    page = os.urandom(8).hex().encode()
    (site / "index.html").write_bytes(page)
    with start_publishing(node, site):
        began = wait(lambda: node.lab.http("/").body == page, 0.002)
        return wait(lambda: is_current(node), 0.01) - began


def rclone(node: Node, bucket: Garage, site: Path, prefix: str) -> float:
    """The seconds that `rclone sync` takes."""
    remote = {"PROVIDER": "Other", "ACCESS_KEY_ID": KEY_ID, "SECRET_ACCESS_KEY": SECRET, "REGION": REGION}
    remote |= {"ENDPOINT": bucket.fields(direct=True)["endpoint"], "NO_CHECK_BUCKET": "true", "NO_HEAD": "true"}
    environment = {f"RCLONE_S3_{name}": value for name, value in remote.items()} | {"PATH": os.environ["PATH"]}
    options = ("--checksum", "--fast-list", "--transfers", "16", "--checkers", "16", "--config", "")
    command = inside(node.namespace, "rclone", "sync", str(site), f":s3:{BUCKET}/{prefix}", *options)
    began = time.monotonic()
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=TIMEOUT, env=environment)
    if done.returncode != 0:
        raise HarnessError(f"rclone: {done.stderr}")
    return time.monotonic() - began


def compare(count: int, runs: int) -> dict[str, list[list[float]]]:
    """The seconds of each kind of sync, for Bramble and for rclone. They take turns."""
    first: list[list[float]] = [[], []]
    changed: list[list[float]] = [[], []]
    with Lab(1) as lab, garage(lab) as bucket:
        lab.start()
        node, site, chance = lab.wait_formed(), Path(lab.directory, "site"), random.Random(1)
        for number in range(count - 1):
            (site / str(number % 20)).mkdir(parents=True, exist_ok=True)
            (site / f"{number % 20}/{number}.jpg").write_bytes(chance.randbytes(chance.randrange(1000, 39_000)))
        (site / "index.html").write_text("first")
        if start_publishing(node, site).wait() != 0:
            raise HarnessError("bramble publish has failed")
        for run in range(runs):
            os.sync()
            first[0].append(first_sync(node, bucket, f"ours{run}"))
            os.sync()
            first[1].append(rclone(node, bucket, site, f"theirs{run}"))
            for _ in range(CHANGES_PER_RUN):
                changed[0].append(one_file_sync(node, site))
                changed[1].append(rclone(node, bucket, site, f"theirs{run}"))
            files = [path for path in site.rglob("*") if path.is_file()]
            for prefix in (f"ours{run}/", f"theirs{run}/"):
                tags = {
                    f"{prefix}{path.relative_to(site)}": hashlib.md5(path.read_bytes()).hexdigest() for path in files
                }
                if bucket.objects(prefix) != tags:
                    raise HarnessError(f"{prefix} differs from the site")
            say(f"{run + 1}/{runs}: {first[0][-1]:.1f} s, rclone {first[1][-1]:.1f} s")
    return {f"first sync of {count} files": first, "one changed file": changed}


def main() -> int:
    """Measures, and prints the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--files", type=int, default=1500, help="of 20 kB on average, 2 to 100000 (1500)")
    parser.add_argument("--runs", type=int, default=3, help="first syncs of each, 1 to 100 (3)")
    parser.add_argument("--output", default=OUTPUT, help="where the JSON goes")
    options = parser.parse_args()
    if not 2 <= options.files <= 100_000 or not 1 <= options.runs <= 100:
        parser.error("there must be 2 to 100000 files and 1 to 100 runs")
    demand("bench-mirror", "rclone")
    try:
        measured = compare(options.files, options.runs)
    except HarnessError as error:
        print(f"bench-mirror: {error}", file=sys.stderr)
        return 1
    rows = []
    for name, seconds in measured.items():
        columns = [[1000 * value for value in values] for values in seconds]
        rows += table.median_and_max(name, columns, statistics.median(columns[1]))
    titles = ["bramble", "rclone"]
    table.write(options.output, titles, rows, {"binary": BRAMBLE, "measured": measured})
    print(f"\n{table.text(titles, rows)}\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
