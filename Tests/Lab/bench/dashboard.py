"""What the dashboard costs a node, and how soon a change is on its screen.

A change is a drain or a resume of another node, sent to its control socket. The time runs from before the request until
the Overview in Chromium has changed its first sentence, so it includes the gossip. CPU is that of the leader, which
serves the page. With BRAMBLE_OLD, idle memory is compared with that program. Prints a table and writes
.build/bench/dashboard.json. A figure that misses its target is no failure of this program.
"""

import argparse
import contextlib
import json
import os
import random
import socket
import sys
import time
from collections.abc import Iterator
from pathlib import Path

from bench import table
from bench.demands import demand
from bench.progress import say
from harness.dashboard import Dashboard, open_dashboard
from harness.waiting import wait_each
from lab import Lab
from node import BRAMBLE, BRAMBLE_OLD, PROJECT, Node

OUTPUT = os.path.join(PROJECT, ".build", "bench", "dashboard.json")
TARGET_MILLISECONDS, TARGET_PERCENT, TARGET_MEGABYTES = 200, 2, 5
# A node gives back the memory of its startup code after 15 seconds.
SETTLING_SECONDS = 20
# All nodes share this machine's processors. More nodes would saturate them with advertisements and load sharing rules.
MAX_NODES_WITH_DEFAULTS = 10

# Sets `window.changed` to a promise of the time of the frame after the text has appeared or gone.
WATCH = """([text, appears]) => { window.changed = new Promise(done => {
    const main = document.querySelector("main");
    const observer = new MutationObserver(() => {
        if (main.textContent.includes(text) !== appears) return;
        observer.disconnect();
        requestAnimationFrame(() => done(Date.now()));
    });
    observer.observe(main, {subtree: true, childList: true, characterData: true});
}); }"""


@contextlib.contextmanager
def idle_cluster(nodes: int, program: str) -> Iterator[tuple[Lab, Node]]:
    """A cluster that has settled, and its leader."""
    is_small = nodes <= MAX_NODES_WITH_DEFAULTS
    floating = {} if is_small else {"interval": "1s", "share": False}
    with Lab(nodes, {"floating": floating}) as lab:
        lab.poll_interval = 1
        for node in lab.nodes:
            node.program = program
            node.start()
            time.sleep(1)
            wait_each([node], lambda new: new.status().signal not in ("starting", "joining"), "has joined")
        lab.wait_formed(timeout=300)
        time.sleep(SETTLING_SECONDS)
        yield lab, lab.wait_formed()


def cpu_percent(node: Node, seconds: int) -> float:
    """The share of one core that the daemon uses in the next seconds."""
    # The process's CPU clock (clock_getcpuclockid), which also counts threads that have ended.
    clock = ~node.pid << 3 | 2
    before = time.clock_gettime(clock)
    time.sleep(seconds)
    return 100 * (time.clock_gettime(clock) - before) / seconds


def megabytes(node: Node) -> float:
    """The daemon's resident memory."""
    return int(Path(f"/proc/{node.pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 1e6


def change_milliseconds(dashboard: Dashboard, node: Node, drains: bool) -> float:
    """Drains or resumes a node, and returns how long the page takes to show it."""
    dashboard.page.evaluate(WATCH, [f"{node.name} is out of service", drains])
    # At any phase of the node's periodic work.
    time.sleep(1 + random.random())
    with socket.socket(socket.AF_UNIX) as wire:
        wire.connect(node.socket_path)
        began = time.time()
        wire.sendall(json.dumps({"command": "drain" if drains else "resume"}).encode() + b"\n")
        wire.recv(4096)
    shown = dashboard.page.evaluate("Promise.race([changed, new Promise(done => setTimeout(done, 60000, null))])")
    if shown is None:
        raise TimeoutError(f"the page doesn't show the change of {node.name}")
    return shown - 1000 * began


def measure(nodes: int, runs: int, seconds: int) -> list[table.Row]:
    """All rows. An open dashboard's CPU is given as what it adds to a closed one."""

    def row(name: str, unit: str, value: float, wanted: float | None = None) -> table.Row:
        say(f"{name}: {value:.2f} {unit}")
        return table.Row(name, unit, [table.Figure(value)], wanted)

    with idle_cluster(nodes, BRAMBLE) as (lab, leader):
        idle_memory, idle_cpu = megabytes(leader), cpu_percent(leader, seconds)
        rows = [row("memory, never opened", "MB", idle_memory), row("CPU, never opened", "%", idle_cpu)]
        with open_dashboard(lab) as dashboard:
            time.sleep(5)
            rows.append(row("CPU added while open", "%", cpu_percent(leader, seconds) - idle_cpu, TARGET_PERCENT))
            rows.append(row("memory added while open", "MB", megabytes(leader) - idle_memory))
            other = lab.backups(leader)[0]
            times = [change_milliseconds(dashboard, other, run % 2 == 0) for run in range(2 * runs)]
            rows += table.median_and_max("change to screen", [times], TARGET_MILLISECONDS, TARGET_MILLISECONDS)
        time.sleep(5)
        rows.append(row("CPU added after closing", "%", cpu_percent(leader, seconds) - idle_cpu))
    if os.path.isfile(BRAMBLE_OLD):
        with idle_cluster(nodes, BRAMBLE_OLD) as (_, leader):
            rows.append(row("idle memory added to OLD", "MB", idle_memory - megabytes(leader), TARGET_MEGABYTES))
            rows.append(row("idle CPU added to OLD", "%", idle_cpu - cpu_percent(leader, seconds)))
    return rows


def main() -> int:
    """Measures, and prints the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=int, default=3, help="2 to 50 (3)")
    parser.add_argument("--runs", type=int, default=10, help="drains, each with its resume, 1 to 1000 (10)")
    parser.add_argument("--seconds", type=int, default=30, help="of each CPU figure, 1 to 3600 (30)")
    parser.add_argument("--output", default=OUTPUT, help="where the JSON goes")
    options = parser.parse_args()
    if not (2 <= options.nodes <= 50 and 1 <= options.runs <= 1000 and 1 <= options.seconds <= 3600):
        parser.error("there must be 2 to 50 nodes, 1 to 1000 runs and 1 to 3600 seconds")
    demand("bench-dashboard", "chromium")
    rows = measure(options.nodes, options.runs, options.seconds)
    titles = [f"{options.nodes} nodes"]
    table.write(options.output, titles, rows, {"binary": BRAMBLE})
    print(f"\n{table.text(titles, rows)}\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
