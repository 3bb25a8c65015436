"""Everything at once, for hours: visitors, an app, publishing, changes of settings, an open dashboard, a second home.

Each round has one random fault. Then the cluster must recover, and take a release and a setting to both homes. No
visitor may get a wrong answer, and no daemon may crash. Memory, descriptors, threads and the data folder must stay
flat. A restart would hide a leak, so the first node and the second home's are never restarted, and the first has the
dashboard. Prints a table and writes .build/bench/soak.json.
"""

import argparse
import collections
import contextlib
import functools
import json
import os
import random
import sys
import time
from collections.abc import Callable
from pathlib import Path

from bench import table
from bench.demands import demand
from bench.mixed_load import KINDS, MEDIUM, Counts, MixedLoad
from bench.progress import say
from harness import links, programs
from harness.cluster_settings import status_at
from harness.dashboard import Dashboard, open_dashboard
from harness.internet import Internet
from harness.internet_homes import HomeNode
from lab import FLOATING
from node import PROJECT
from switches import write_site
from tools import soak_resources
from tools.soak_resources import Usage

OUTPUT = os.path.join(PROJECT, ".build", "bench", "soak.json")
PAGES = ("", "nodes", "sites", "apps", "settings")
Undo = Callable[[], object]


class Soak:
    """Two linked homes, and what happens to them."""

    def __init__(self, internet: Internet, seed: int) -> None:
        self.internet, self.random = internet, random.Random(seed)
        self.home, self.parents = internet.add_home("home", 3), internet.add_home("parents", 1)
        self.folder = Path(self.home.directory, "public")
        self.large = self.random.randbytes(5_000_000)
        self.apps = {node.name: programs.Program(node) for node in self.home.nodes}
        self.home.start(sections=programs.SETTINGS)
        self.parents.start()
        self.home.wait_settled()
        self.parents.wait_formed()
        internet.link(self.home, self.parents)
        self.wait_recovered()

    @property
    def nodes(self) -> dict[str, HomeNode]:
        """All nodes, by their names in the report."""
        return {node.name: node for node in self.home.nodes} | {"parents": self.parents.nodes[0]}

    def start_fault(self) -> tuple[str, Undo]:
        """Causes a random fault. Returns its name, and the function that ends it."""
        home, node = self.home, self.random.choice(self.home.nodes)
        mortal = self.random.choice(home.nodes[1:])
        restart = functools.partial(mortal.start, write=False)

        def restart_app() -> None:
            self.apps[node.name] = programs.Program(node)

        faults: dict[str, tuple[Undo, Undo]] = {
            f"kill {mortal.name}": (mortal.kill, restart),
            f"stop {mortal.name}": (mortal.stop, restart),
            f"hang {node.name}": (node.hang, node.resume),
            f"unplug {node.name}": (lambda: home.pull(node), lambda: home.replug(node)),
            f"partition {node.name}": (lambda: home.blackhole(node), lambda: home.unblackhole(node)),
            f"drain {node.name}": (lambda: command(node, "drain"), lambda: command(node, "resume")),
            f"kill the app on {node.name}": (self.apps[node.name].kill, restart_app),
            "cut the line": (lambda: self.internet.cut(home), self.internet.restore),
        }
        name = self.random.choice(sorted(faults))
        faults[name][0]()
        return name, faults[name][1]

    def wait_recovered(self) -> None:
        """Waits until the cluster, the app's copies and the link are whole."""
        for name, node in self.nodes.items():
            assert node.running, f"{name} has crashed\n{node.describe()}"
        self.home.wait_settled()
        self.home.wait_until(lambda: all(programs.well(node) == 3 for node in self.home.nodes), "all copies are up")
        links.wait_linked(self.home, self.parents)

    def publish(self, version: int) -> None:
        """Publishes from a random node, and waits until all serve that. All releases have the same size."""
        write_site(str(self.folder), version)
        (self.folder / "large.bin").write_bytes(self.large)
        (self.folder / "medium.bin").write_bytes(MEDIUM)
        (self.folder / "text.html").write_text(f"<p>Version {version:06}</p>\n" * 2000)
        (self.folder / "changed.bin").write_bytes(self.random.randbytes(300_000))
        (self.folder / "papers").mkdir()
        (self.folder / "papers/one.txt").write_text("one")
        command(self.random.choice(self.home.nodes), "publish", str(self.folder))
        (self.folder / "papers/one.txt").unlink()
        (self.folder / "papers").rmdir()
        title = f"<title>{version}</title>".encode()
        self.wait_everywhere(lambda node: title in node.lab.http(address=node.address).body, f"serves {version}")

    def change_setting(self, is_on: bool) -> None:
        """Changes a setting of all homes on a random node, and waits until it is in force."""
        command(self.random.choice(self.home.nodes), "config", "set", "site.listings", str(is_on).lower())
        self.wait_everywhere(lambda node: status_at(node, "/papers/") == (200 if is_on else 404), "has the new setting")

    def wait_everywhere(self, is_done: Callable[[HomeNode], bool], what: str) -> None:
        """Waits for each node of both homes."""
        for name, node in self.nodes.items():
            node.lab.wait_until(functools.partial(is_done, node), f"{name} {what}", 120)

    def end(self) -> None:
        """Ends the apps."""
        for app in self.apps.values():
            app.kill()


def command(node: HomeNode, *words: str) -> None:
    """Runs a command that must succeed."""
    done = node.run(*words)
    assert done.returncode == 0, f"{node.name}: {words}: {done.stdout}{done.stderr}\n{node.lab.describe()}"


def play_round(soak: Soak, dashboard: Dashboard, number: int, end: float, seconds: float) -> str:
    """One fault, the recovery and the changes; then waits until `end`. Returns the fault's name."""
    fault, undo = soak.start_fault()
    dashboard.page.wait_for_timeout(1000 * soak.random.uniform(0.005, 0.3) * seconds)
    undo()
    soak.wait_recovered()
    soak.publish(number)
    soak.change_setting(number % 2 == 1)
    dashboard.wait_live()
    dashboard.go(PAGES[number % len(PAGES)])
    dashboard.page.wait_for_timeout(1000 * max(0, end - time.monotonic()))
    return fault


def wait_for_all_kinds(load: MixedLoad, soak: Soak) -> Counts:
    """Waits until each kind of visit has worked again, and returns the counts until then."""
    total = Counts(collections.Counter(), 0, [])

    def have_all_worked() -> bool:
        nonlocal total
        total = total.plus(load.take_counts())
        return total.good.keys() == KINDS.keys()

    soak.home.wait_until(have_all_worked, "each kind of visit works")
    return total


def run(rounds: int, seconds: float, seed: int) -> dict:
    """Returns the samples, the visits and all problems."""
    samples: dict[str, list[Usage]] = collections.defaultdict(list)
    visits: collections.Counter[str] = collections.Counter()
    problems = []
    with Internet() as internet, contextlib.ExitStack() as stack:
        soak = Soak(internet, seed)
        stack.callback(soak.end)
        soak.publish(0)
        # The load adds addresses to the client, and a running Chromium would then cancel its requests.
        load = stack.enter_context(MixedLoad(soak.home.client, FLOATING))
        dashboard = stack.enter_context(open_dashboard(soak.home, soak.home.nodes[0].address))
        began = time.monotonic()
        for number in range(1, rounds + 1):
            fault = play_round(soak, dashboard, number, began + number * seconds, seconds)
            good, broken, wrong = load.take_counts().plus(wait_for_all_kinds(load, soak))
            visits.update(good, broken=broken)
            problems += [f"round {number}, {fault}: {answer}" for answer in wrong]
            for name, node in soak.nodes.items():
                samples[name].append(soak_resources.usage(node.pid, Path(node.data_path)))
            latest = ", ".join(f"{name} {value:.1f}" for name, value in samples["n1"][-1]._asdict().items())
            say(f"{number}: {fault}; {sum(good.values())} visits, {broken} broken, {len(wrong)} wrong; n1: {latest}")
    if rounds >= soak_resources.MIN_SAMPLES:
        threads = max(soak_resources.quarters(used)[1].threads for used in samples.values())
        for name, used in samples.items():
            problems += [f"{name}: {grown}" for grown in soak_resources.growth(used, threads)]
    return {"seed": seed, "samples": samples, "visits": visits, "problems": problems}


def main() -> int:
    """Runs the rounds, and prints the medians of each quarter."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=120, help="4 to 10000; growth is judged from 80 (120)")
    parser.add_argument("--seconds", type=float, default=60, help="of each round, 1 to 600 (60)")
    parser.add_argument("--seed", type=int, default=random.randrange(10000), help="for the faults (random)")
    parser.add_argument("--output", default=OUTPUT, help="where the JSON goes")
    options = parser.parse_args()
    if not (4 <= options.rounds <= 10000 and 1 <= options.seconds <= 600):
        parser.error("there must be 4 to 10000 rounds of 1 to 600 seconds")
    demand("soak", "chromium", "h2load", "knotd", "unbound")
    say(f"seed {options.seed}")
    result = run(options.rounds, options.seconds, options.seed)
    os.makedirs(os.path.dirname(options.output), exist_ok=True)
    Path(options.output).write_text(json.dumps(result), encoding="utf-8")
    lines = [["by quarter", *Usage._fields]]
    for name, samples in result["samples"].items():
        columns = zip(*soak_resources.quarters(samples), strict=True)
        lines.append([name, *(" ".join(f"{value:.1f}" for value in column) for column in columns)])
    print(f"\n{table.aligned(lines, {0})}\n\nvisits: {dict(result['visits'])}")
    print("\n".join(result["problems"]) or "no problems")
    return 1 if result["problems"] else 0


if __name__ == "__main__":
    sys.exit(main())
