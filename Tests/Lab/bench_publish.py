"""A new site on every node: `bramble publish` beside Debian's rsync, which copies it to each node in turn.

Three nodes with links of 100 Mbit/s; both send from the first node. Prints a table and writes .build/bench/publish.json. What is
wanted stands beside each figure; a figure that misses it is no failure of this program.
"""

import argparse
import math
import os
import random
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Callable

from bench import table
from bench.asker import Asker
from bench.browsers import Browsers
from bench.children import HarnessError, inside
from bench.demands import demand
from bench.processes import cpu_seconds
from bench.progress import say
from bench.site_nodes import MEGABYTE, Links, make_site, write_version
from bench.table import NONE, Figure, Row
from lab import FLOATING
from node import BRAMBLE, PROJECT, Node
from switches import switch

OUTPUT = os.path.join(PROJECT, ".build", "bench", "publish.json")
RSYNC = "[site]\npath = {path}\nread only = false\nuse chroot = false\nuid = 0\ngid = 0\n"
# Hides the SHA extensions of an x86 processor from BoringSSL. A Pi 4 has none.
WITHOUT_SHA = {"OPENSSL_ia32cap": "~0:~0x20000000"}


def publish(node: Node, folder: str) -> None:
    """Publishes a folder, as people do."""
    done = node.run_command("publish", folder, "--socket", node.socket_path, timeout=600)
    if done.returncode != 0:
        raise HarnessError(f"bramble publish: {done.stdout}{done.stderr}")


class Rsync:
    """rsync's daemon on all nodes but the first, which copies to each in turn."""

    def __init__(self, lab: Links):
        self.lab, self._daemons = lab, []
        for node in lab.nodes[1:]:
            path, settings = f"{node.directory}/rsynced", f"{node.directory}/rsyncd.conf"
            os.makedirs(path)
            with open(settings, "w", encoding="utf-8") as file:
                file.write(RSYNC.format(path=path))
            self._daemons.append(subprocess.Popen(
                inside(node.namespace, "rsync", "--daemon", "--no-detach", f"--config={settings}"), stdin=subprocess.DEVNULL))
        time.sleep(1)

    def copy(self, folder: str) -> float:
        """How many seconds it takes."""
        began = time.monotonic()
        for node in self.lab.nodes[1:]:
            command = ["rsync", "-a", "--delete", f"{folder}/", f"rsync://{node.address}/site/"]
            subprocess.run(inside(self.lab.nodes[0].namespace, *command), check=True, timeout=600)
        return time.monotonic() - began

    def end(self) -> None:
        """Ends the daemons."""
        for daemon in self._daemons:
            daemon.terminate()
            daemon.wait()


def timed(lab: Links, folder: str, text: str) -> tuple[float, dict[str, tuple[int, int]]]:
    """Publishes from the first node; the seconds until all nodes answer with it, and what went over each link."""
    write_version(folder, text)
    # Publishing waits for the disk, and would pay for what others have written before.
    os.sync()
    before, began = lab.traffic(), time.monotonic()
    publish(lab.nodes[0], folder)
    lab.wait_live(text, 60)
    took = time.monotonic() - began
    return took, {name: (sent - before[name][0], received - before[name][1])
                  for name, (sent, received) in lab.traffic().items()}


def compare(files: int, size: int) -> list[Row]:
    """Three nodes beside rsync."""
    rows: list[Row] = []
    with Links(3) as lab:
        lab.start()
        lab.wait_formed()
        folder, total = f"{lab.directory}/public", files * size
        make_site(folder, files, size)
        # Files that have just been written are read again by the next publication.
        time.sleep(3)
        rsync = Rsync(lab)
        try:
            say(f"{files} files, {total / MEGABYTE:.0f} MB")
            first, traffic = timed(lab, folder, "1")
            theirs = rsync.copy(folder)
            rows += [Row("first publication", "s", [Figure(first), Figure(theirs)], theirs / 2),
                     Row("sent by the publisher, in copies", "", [Figure(traffic["n1"][0] / total), NONE], 1.1)]
            say(f"first: {first:.1f} s, rsync {theirs:.1f} s")
            times, copies, most = [], [], 0
            for number in range(2, 7):
                took, traffic = timed(lab, folder, str(number))
                times.append(took)
                most = max(most, *(max(both) for both in traffic.values()))
                # rsync overlooks a change that keeps the size within one second.
                write_version(folder, "." * number)
                copies.append(1000 * rsync.copy(folder))
            rows += [*table.median_and_max("one changed file", [[1000 * took for took in times], copies],
                                           statistics.median(copies), 1000),
                     Row("one changed file, most on any link", "KB", [Figure(most / 1000), NONE], 64)]
            say(f"one changed file: {', '.join(f'{took:.2f}' for took in times)} s, {most / 1000:.0f} KB")
            rows.append(Row("rollback, longest of 5", "ms", [Figure(1000 * max(rollbacks(lab))), NONE], 300))
            rows.append(Row("memory at most", "MB", [Figure(max(lab.peaks())), NONE], 100))
        finally:
            rsync.end()
    return rows


def rollbacks(lab: Links) -> list[float]:
    """How many seconds it takes until all answer with the release before; each undoes the last."""
    times = []
    os.sync()
    for text in ("5", "6", "5", "6", "5"):
        began = time.monotonic()
        done = lab.nodes[1].run_command("rollback", "--no-wait", "--socket", lab.nodes[1].socket_path)
        if done.returncode != 0:
            raise HarnessError(f"bramble rollback: {done.stdout}{done.stderr}")
        lab.wait_live(text, 60)
        times.append(time.monotonic() - began)
    say(f"rollback: {', '.join(f'{1000 * took:.0f}' for took in times)} ms")
    return times


def changes_under_load(changes: int) -> list[Row]:
    """Publications and rollbacks while 500 requests a second come in."""
    with Links(3) as lab:
        lab.start()
        lab.wait_formed()
        folder = f"{lab.directory}/public"
        switch(lab.nodes[0], folder, 0)
        with Browsers(lab.client, FLOATING, 500) as browsers:
            for version in range(1, changes + 1):
                switch(lab.nodes[version % 3], folder, version)
            requests, rate, problems = browsers.finish()
    say(f"{changes} publications and rollbacks, {requests} requests, {rate:.0f} a second: {problems or 'none failed'}")
    return [Row(f"failed of {requests} requests, {changes} changes", "", [Figure(len(problems)), NONE], 0)]


def latency_during(lab: Links, title: str, work: Callable[[], None]) -> list[Row]:
    """How long a node takes to answer 200 requests a second while `work` runs."""
    os.sync()
    with Asker(lab.client, FLOATING, 80, 5, patience=10) as asker:
        lab.wait_until(lambda: asker.last()[1], "the first request is answered")
        work()
        answers = asker.drain()
    if answers.failures:
        raise HarnessError(f"requests failed while {title}: {answers.failures}")
    taken = [(end - start) / 1000 for start, end in zip(answers.started, answers.ended)]
    percentiles = statistics.quantiles(taken, n=100)
    return [Row(f"a request, {title}, p{rank}", "µs", [Figure(percentiles[rank - 1]), NONE]) for rank in (50, 99)]


def visitors_while_publishing(files: int) -> list[Row]:
    """The latency of a node that is idle, compresses a text site, and hashes videos without SHA instructions."""
    with Links(1) as lab:
        node = lab.nodes[0]
        node.start(environment=WITHOUT_SHA)
        lab.wait_formed()
        folder, noise = f"{lab.directory}/public", random.Random(1)
        make_site(folder, 3, 0)
        words = [noise.randbytes(noise.randrange(1, 5)).hex() for _ in range(2000)]
        for number in range(files):
            with open(f"{folder}/{number}.html", "w", encoding="ascii") as file:
                file.write(" ".join(noise.choices(words, k=5000)))
        rows = latency_during(lab, "idle", lambda: time.sleep(10))
        rows += latency_during(lab, "compressing", lambda: publish(node, folder))
        # Identical sparse files: each is hashed, but only one is stored, so the disk isn't the limit.
        for number in range(files // 10):
            with open(f"{folder}/{number}.mp4", "wb") as file:
                file.truncate(10_000_000)
        return rows + latency_during(lab, "hashing", lambda: publish(node, folder))


def first_on(nodes: int, files: int, size: int) -> float:
    """The seconds of a first publication on so many nodes."""
    with Links(nodes) as lab:
        lab.start()
        lab.wait_formed()
        make_site(f"{lab.directory}/public", files, size)
        took, _ = timed(lab, f"{lab.directory}/public", "1")
        # All of them share this machine.
        busy = cpu_seconds([node.pid for node in lab.nodes])
        say(f"{nodes} nodes: {took:.1f} s, {busy:.1f} s of processor time on {os.cpu_count()} processors")
        return took


def peak_with(files: int, size: int) -> float:
    """The most memory of any of three daemons, in MB, with such a site."""
    with Links(3) as lab:
        lab.start()
        lab.wait_formed()
        make_site(f"{lab.directory}/public", files, size)
        timed(lab, f"{lab.directory}/public", "1")
        return max(lab.peaks())


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--files", type=int, default=10_000, help="of the site (10000)")
    parser.add_argument("--size", type=int, default=20_000, help="of each file in bytes (20000)")
    parser.add_argument("--short", action="store_true", help="leave out ten nodes, the file of 2 GB and the 100,000 files")
    parser.add_argument("--output", default=OUTPUT, help="where the JSON goes")
    options = parser.parse_args()
    demand("bench-publish", "rsync", "tc")
    try:
        rows = compare(options.files, options.size)
        rows += changes_under_load(100)
        rows += visitors_while_publishing(options.files // 5)
        if not options.short:
            three, ten = (first_on(nodes, options.files, options.size) for nodes in (3, 10))
            rows.append(Row("ten nodes instead of three", "times", [Figure(ten / three if three else math.nan), NONE], 1.2))
            rows.append(Row("memory with 100,000 files", "MB", [Figure(peak_with(100_000, 100)), NONE], 100))
            if shutil.disk_usage(PROJECT).free > 20e9:
                rows.append(Row("memory with a file of 2 GB", "MB", [Figure(peak_with(3, 2_000_000_000)), NONE], 100))
    except HarnessError as error:
        print(f"bench-publish: {error}", file=sys.stderr)
        return 1
    titles = ["bramble", "rsync"]
    table.write(options.output, titles, rows, {"binary": BRAMBLE})
    print(f"\n{table.text(titles, rows)}\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
