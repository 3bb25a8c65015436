"""A changed setting on every node: `bramble config set` beside nginx, whose file is written and reloaded on each.

The time runs from the start of the command until the last node answers a request in the new way. nginx gets its best
case: the files are local, and all `nginx -s reload` run at once. Left out for it are SSH, `nginx -t`, syncing the file
to the disk and any check of the result; Bramble's time includes its network, its check on all nodes and its syncs. All
nodes share this machine's processors. Prints a table and writes .build/bench/settings.json. A figure that misses its
target is no failure of this program.
"""

import argparse
import contextlib
import os
import subprocess
import sys
import time
from collections.abc import Callable

from bench import table
from bench.children import HarnessError, inside
from bench.demands import demand
from bench.progress import say
from harness.cluster_settings import cluster
from harness.nginx import Nginx
from lab import Lab
from node import BRAMBLE, PROJECT, NoAnswer, Node

OUTPUT = os.path.join(PROJECT, ".build", "bench", "settings.json")
TARGET_MILLISECONDS = 300
# Bramble has port 80 in the same namespaces.
NGINX_PORT = 8080
TIMEOUT = 60


def start(command: list[str]) -> subprocess.Popen:
    """Starts a command, and keeps its output."""
    return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def change_bramble(lab: Lab, listings: bool) -> list[subprocess.Popen]:
    """One command on one node."""
    node = lab.nodes[0]
    return [start(node.command("config", "set", "site.listings", str(listings).lower(), "--socket", node.socket_path))]


def change_nginx(lab: Lab, listings: bool) -> list[subprocess.Popen]:
    """An edit and a reload on each node."""
    commands = []
    for node in lab.nodes:
        place = f"{node.directory}/nginx"
        with open(f"{place}/nginx.conf", "r+", encoding="utf-8") as file:
            text = file.read().replace(" autoindex on;", "")
            file.seek(0)
            file.truncate()
            file.write(text.replace("sendfile on;", "sendfile on; autoindex on;") if listings else text)
        reload = inside(node.namespace, "nginx", "-p", place, "-c", f"{place}/nginx.conf", "-s", "reload")
        commands.append(start(reload))
    return commands


def has_listings(node: Node, port: int) -> bool | None:
    """Whether a node lists a folder; None if it doesn't answer."""
    try:
        return node.lab.http("/papers/", address=node.address, port=port).status == 200
    except NoAnswer:
        return None


def measure(lab: Lab, change: Callable[[Lab, bool], list[subprocess.Popen]], port: int, listings: bool) -> list[float]:
    """The milliseconds until a change is in force on all nodes, and until its commands have ended, too."""
    # A change waits for the disk, and would pay for what others have written before.
    os.sync()
    time.sleep(0.3)
    began = time.monotonic()
    commands = change(lab, listings)
    for node in lab.nodes:
        while has_listings(node, port) != listings:
            if time.monotonic() > began + TIMEOUT:
                raise HarnessError(f"{node.name} doesn't have the change at port {port} after {TIMEOUT} s")
            time.sleep(0.002)
    in_force = time.monotonic()
    for command in commands:
        said, _ = command.communicate(timeout=TIMEOUT)
        if command.returncode != 0:
            raise HarnessError(f"{command.args!r}: {said.decode()}")
    return [1000 * (in_force - began), 1000 * (time.monotonic() - began)]


def compare(nodes: int, runs: int) -> list[list[list[float]]]:
    """The times of each run, for Bramble and for nginx. They take turns."""
    ours, theirs = [], []
    with cluster(nodes=nodes) as lab, contextlib.ExitStack() as servers:
        for node in lab.nodes:
            servers.enter_context(Nginx(node.namespace, node.site_path, f"{node.directory}/nginx", NGINX_PORT))
        for run in range(runs):
            ours.append(measure(lab, change_bramble, 80, run % 2 == 0))
            theirs.append(measure(lab, change_nginx, NGINX_PORT, run % 2 == 0))
            say(f"{run + 1}/{runs}: {ours[-1][0]:.0f} ms, nginx {theirs[-1][0]:.0f} ms")
    return [ours, theirs]


def main() -> int:
    """Measures, and prints the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=int, default=10, help="2 to 50 (10)")
    parser.add_argument("--runs", type=int, default=30, help="changes of each, 1 to 1000 (30)")
    parser.add_argument("--output", default=OUTPUT, help="where the JSON goes")
    options = parser.parse_args()
    if not 2 <= options.nodes <= 50 or not 1 <= options.runs <= 1000:
        parser.error("there must be 2 to 50 nodes and 1 to 1000 runs")
    demand("bench-settings", "nginx")
    try:
        measured = compare(options.nodes, options.runs)
    except HarnessError as error:
        print(f"bench-settings: {error}", file=sys.stderr)
        return 1
    in_force, ended = ([[times[index] for times in runs] for runs in measured] for index in (0, 1))
    rows = table.median_and_max(
        f"in force on {options.nodes} nodes", in_force, TARGET_MILLISECONDS, TARGET_MILLISECONDS
    )
    rows += table.median_and_max("and the commands have ended", ended)
    titles = ["bramble", "nginx"]
    table.write(options.output, titles, rows, {"binary": BRAMBLE, "measured": dict(zip(titles, measured, strict=True))})
    print(f"\n{table.text(titles, rows)}\n\nnginx: without SSH, `nginx -t` and a sync of its files.\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
