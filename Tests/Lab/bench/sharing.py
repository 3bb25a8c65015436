"""What three nodes deliver through one address, beside one alone; and what downloads notice when nodes come and go."""

import json
import os
import subprocess
import time
from typing import NamedTuple

from bench import children
from bench.asker import Asker
from bench.progress import say
from bench.site_nodes import Links
from harness.waiting import wait_for
from lab import FLOATING, Lab
from node import Node

COUNT = 24
SIZE = 80_000_000
# What is wanted: how much more than one node, and the longest pause in milliseconds of a download that goes on.
WANTED_RATIO, WANTED_GAP = 2.9, 100


class Stream(NamedTuple):
    """What became of a download."""

    node: str
    received: int
    gap: float
    is_broken: bool


def begin(lab: Lab, seconds: float, buffer: int = 0) -> subprocess.Popen:
    """Starts the downloads."""
    return children.start(lab.client, "downloads", FLOATING, COUNT, seconds, buffer, stdout=subprocess.PIPE)


def end(process: subprocess.Popen) -> list[Stream]:
    """Waits for them."""
    output, _ = process.communicate(timeout=120)
    return [Stream(*stream) for stream in json.loads(output)]


def start(lab: Lab, *nodes: Node, is_shared: bool, write: bool = True) -> Node:
    """Starts these nodes; answers the leader, once all that are to answer do so."""
    for node in nodes:
        node.configuration["floating"].update(share=is_shared, share_by="connection")
        node.start(write=write)

    def settled() -> Node | None:
        running = [node for node in lab.nodes if node.running]
        parts = [node.status().report.get("sharing") or {"nodes": []} for node in running]
        shares = [sum(entry["share"] > 0 for entry in part["nodes"]) for part in parts]
        wanted = len(running) if is_shared else 0
        return lab.holders()[0] if all(share == wanted for share in shares) and lab.holders() else None

    leader = wait_for(lab, settled, "the nodes answer")
    lab.wait_until(lambda: lab.http("/").status == 200, "the page is there")
    time.sleep(2)
    return leader


def throughput(lab: Lab, is_shared: bool) -> float:
    """Megabytes a second through the address."""
    start(lab, *lab.nodes, is_shared=is_shared)
    rates = [sum(stream.received for stream in end(begin(lab, 5))) / 5e6 for _ in range(3)]
    for node in lab.nodes:
        node.stop()
    return sorted(rates)[1]


def measure() -> dict:
    """All of it, with a line for each."""
    with Links(3) as lab:
        content = os.urandom(SIZE)
        for node in lab.nodes:
            with open(f"{node.site_path}/large", "wb") as file:
                file.write(content)
        alone, together = throughput(lab, False), throughput(lab, True)
        ratio = together / alone
        say(
            f"files with links of 100 Mbit/s: one node {alone:.1f} MB/s, three {together:.1f} MB/s, {ratio:.2f} times "
            f"as much (wanted {WANTED_RATIO}: {'ok' if ratio >= WANTED_RATIO else 'MISSED'})"
        )
        gaps = [killed(lab) for _ in range(3)]
        gap, broken = max(gap for gap, _ in gaps), sum(broken for _, broken in gaps)
        say(
            f"the leader is killed during {COUNT} downloads: those from other nodes pause for {gap:.0f} ms at most, "
            f"{broken} break (wanted {WANTED_GAP} ms, none: {'ok' if gap <= WANTED_GAP and not broken else 'MISSED'})"
        )
        failures = joined(lab)
        say(f"a node joins under load: {failures} connections break (wanted none: {'MISSED' if failures else 'ok'})")
    return {"alone": alone, "together": together, "gap": gap, "broken": broken, "joinFailures": failures}


def killed(lab: Lab) -> tuple[float, int]:
    """The longest pause of a download from a node that lives on, and how many of those broke."""
    leader = start(lab, *(node for node in lab.nodes if not node.running), is_shared=True)
    downloads = begin(lab, 5, buffer=16384)
    time.sleep(2)
    leader.kill()
    rest = [stream for stream in end(downloads) if stream.node != leader.name]
    return max(stream.gap for stream in rest), sum(stream.is_broken for stream in rest)


def joined(lab: Lab) -> int:
    """How many downloads and requests fail while a node joins."""
    last = next((node for node in lab.nodes if not node.running), lab.nodes[0])
    if last.running:
        last.stop()
        time.sleep(2)
    downloads = begin(lab, 8)
    with Asker(lab.client, FLOATING, 80, 5, 10) as asker:
        time.sleep(1)
        start(lab, last, is_shared=True)
        answers = asker.finish()
    return sum(answers.failures.values()) + sum(stream.is_broken for stream in end(downloads))
