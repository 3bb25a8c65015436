"""Profiles of requests next to the peers, of an idle cluster, of a takeover, and of a publication.

Prints CPU time by category. .build/bench/profile.json also has the hottest functions; `swift demangle` decodes their
names. Sampling slows a server, so take rates from web.py and balance.py.
"""

import argparse
import contextlib
import json
import os
import re
import statistics
import sys
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import bench_publish
from bench import balance as bench_balance
from bench import cpu_profile, handshake, starvation, table, takeover_trace
from bench import web as bench_web
from bench.children import HarnessError
from bench.cpu_profile import CATEGORIES, percentages
from bench.demands import demand
from bench.processes import cpu_seconds, tree
from bench.site_nodes import Links, make_site, write_version
from bench.web_servers import H2O, Bramble, Lighttpd, Nginx, Server
from harness.certificates import make_certificate
from lab import Lab
from node import BRAMBLE, PROJECT, Node

OUTPUT = os.path.join(PROJECT, ".build", "bench", "profile.json")
MAX_FUNCTIONS = 50
LOAD_SECONDS, IDLE_SECONDS, PUBLISH_SECONDS, TAKEOVERS, STARVED_RUNS = 3, 20, 10, 9, 5
# The daemon evicts its startup code after 15 seconds.
STARTUP_SECONDS = 16


def profile_request(server: Server, load: bench_web.Load) -> dict:
    """Microseconds per request by category, the server's CPU utilization, and its hottest functions."""
    with ThreadPoolExecutor(1) as pool:
        # Sampling outlasts the load, so that perf's report doesn't compete with it.
        sampling = pool.submit(cpu_profile.record, tree(server.pid), LOAD_SECONDS + 0.5)
        result = bench_web.measure(server, load, LOAD_SECONDS)
    profile = sampling.result()
    return {
        "microseconds": {
            name: result.cost * profile.categories[name] / profile.categories.total() for name in CATEGORIES
        },
        "busy": result.rate * result.cost / 1e4,
        "functions": percentages(profile.functions, MAX_FUNCTIONS),
    }


def profile_servers(kinds: list[type[Server]], loads: list[bench_web.Load]) -> dict:
    """Profiles each server under each load, and prints a table per load."""
    results = {}
    with tempfile.TemporaryDirectory(prefix="bramble-bench-") as folder, contextlib.ExitStack() as stack:
        os.chmod(folder, 0o755)
        os.makedirs(f"{folder}/site")
        bench_web.make_site(f"{folder}/site")
        make_certificate(folder)
        handshake.prefer_as_browsers_do(folder)
        stack.callback(os.environ.pop, "OPENSSL_CONF")
        stack.callback(bench_balance.App(folder, bench_balance.APP).end)
        servers = []
        for index, kind in enumerate(kinds):
            servers.append(kind(folder, 8000 + 10 * index))
            stack.callback(servers[-1].end)
        time.sleep(STARTUP_SECONDS)
        for load in loads:
            results[load.name] = {server.name: profile_request(server, load) for server in servers}
            lines = [[f"{load.name}, µs", *CATEGORIES, "% busy"]]
            for name, found in results[load.name].items():
                lines.append(
                    [name, *(f"{cost:.1f}" for cost in found["microseconds"].values()), f"{found['busy']:.0f}"]
                )
            print(table.aligned(lines, {0}), end="\n\n", flush=True)
    return results


def resident_memory(pid: int) -> dict[str, float]:
    """Resident megabytes: anonymous memory, clean pages of the executable, and those of other files."""
    sizes: Counter[str] = Counter()
    smaps = Path(f"/proc/{pid}/smaps").read_text("utf-8")
    for header, resident, anonymous in re.findall(
        r"([^\n]*)\nSize:.*?Rss: +(\d+).*?Anonymous: +(\d+)", smaps, re.DOTALL
    ):
        sizes["anonymous"] += int(anonymous)
        sizes["executable" if header.endswith(os.path.realpath(BRAMBLE)) else "libraries"] += int(resident) - int(
            anonymous
        )
    return {name: round(size * 1024 / 1e6, 1) for name, size in sizes.items()}


def wakeups(pid: int) -> int:
    """How often the threads of a process have blocked so far."""
    total = 0
    for status in Path(f"/proc/{pid}/task").glob("*/status"):
        with contextlib.suppress(OSError):
            total += int(status.read_text("utf-8").partition("\nvoluntary_ctxt_switches:")[2].split()[0])
    return total


def profile_idle_node(node: Node) -> dict:
    """Measures first and samples afterwards, because perf adds to the cost of each context switch."""
    cpu_before, wakeups_before = cpu_seconds([node.pid]), wakeups(node.pid)
    time.sleep(IDLE_SECONDS)
    result = {
        "% of a core": round(100 * (cpu_seconds([node.pid]) - cpu_before) / IDLE_SECONDS, 1),
        "wakeups a second": round((wakeups(node.pid) - wakeups_before) / IDLE_SECONDS),
        "MB": resident_memory(node.pid),
    }
    profile = cpu_profile.record([node.pid], IDLE_SECONDS)
    return result | {
        "% by category": percentages(profile.categories),
        "% by thread": percentages(profile.threads, 5),
        "functions": percentages(profile.functions, MAX_FUNCTIONS),
    }


def profile_idle() -> dict:
    """Profiles the leader and a backup of three nodes."""
    with Lab(3) as lab, ThreadPoolExecutor(2) as pool:
        lab.start()
        leader = lab.wait_settled()
        time.sleep(STARTUP_SECONDS)
        profiles = pool.map(profile_idle_node, (leader, lab.backups(leader)[0]))
        results = dict(zip(("leader", "backup"), profiles, strict=True))
    for role, found in results.items():
        print(f"idle {role}", *(f"{name}: {value}" for name, value in found.items() if name != "functions"), sep="\n  ")
    return results


def profile_takeover() -> dict:
    """The milliseconds from SIGKILL to each step, in each run."""
    with Lab(3) as lab:
        lab.start()
        traces = []
        for _ in range(TAKEOVERS):
            leader = lab.wait_settled()
            traces.append(takeover_trace.trace(lab, leader))
            leader.start(write=False)
    results = {step: [trace[step] for trace in traces if step in trace] for step in takeover_trace.STEPS}
    for step, times in results.items():
        median = f"{statistics.median(times):.1f} ms (median of {len(times)})" if times else "not seen"
        print(f"from SIGKILL until {step}: {median}")
    return results


def profile_starved() -> dict:
    """The milliseconds of takeovers, and of a status afterwards, with little memory and slow cards."""
    results: dict[str, list[float]] = {"takeover": [], "status": []}
    for _ in range(STARVED_RUNS):
        with Lab(3) as lab, contextlib.ExitStack() as stack:
            lab.start()
            backups = lab.backups(lab.wait_settled())
            time.sleep(STARTUP_SECONDS)
            for node in backups:
                stack.enter_context(starvation.starved(node))
            results["takeover"].append(takeover_trace.trace(lab, lab.holders()[0])[takeover_trace.STEPS[-1]])
            began = time.monotonic()
            lab.wait_until(backups[0].status, "it tells its status")
            results["status"].append(1000 * (time.monotonic() - began))
    for name, times in results.items():
        print(f"starved, {name}: {statistics.median(times):.1f} ms, {max(times):.1f} at most ({len(times)} runs)")
    return results


def profile_publish() -> dict:
    """The CPU time of each process for one changed file of 10,000, and a profile of the three daemons."""
    with Links(3) as lab, ThreadPoolExecutor(1) as pool:
        lab.start()
        lab.wait_formed()
        folder = f"{lab.directory}/public"
        make_site(folder, 10_000, 100)
        # The import cache doesn't trust files that were just written.
        time.sleep(3)

        def publish_for(seconds: float) -> int:
            deadline, count = time.monotonic() + seconds, 0
            while time.monotonic() < deadline:
                write_version(folder, str(time.monotonic()))
                bench_publish.publish(lab.nodes[0], folder)
                count += 1
            return count

        def cpu_times() -> dict[str, float]:
            times = os.times()
            daemons = {node.name: cpu_seconds([node.pid]) for node in lab.nodes}
            return {"command": times.children_user + times.children_system} | daemons

        publish_for(1)
        before = cpu_times()
        count = publish_for(PUBLISH_SECONDS)
        costs = {name: round(1000 * (after - before[name]) / count) for name, after in cpu_times().items()}
        sampling = pool.submit(cpu_profile.record, [node.pid for node in lab.nodes], PUBLISH_SECONDS)
        publish_for(PUBLISH_SECONDS)
        profile = sampling.result()
    result = {"ms of CPU": costs, "% by category": percentages(profile.categories)}
    print("one changed file, published on n1", *(f"{name}: {value}" for name, value in result.items()), sep="\n  ")
    return result | {"functions": percentages(profile.functions, MAX_FUNCTIONS)}


PARTS = {
    "web": lambda: profile_servers([Bramble, Nginx, Lighttpd, H2O], bench_web.LOADS),
    "apps": lambda: profile_servers([bench_balance.BrambleProxy, bench_balance.HAProxy], bench_balance.LOADS),
    "idle": profile_idle,
    "takeover": profile_takeover,
    "starved": profile_starved,
    "publish": profile_publish,
}


def main() -> int:
    """Runs the chosen parts and writes their results."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=PARTS, default=list(PARTS), help="the parts to run (all)")
    parser.add_argument("--output", default=OUTPUT, help="where the JSON goes")
    options = parser.parse_args()
    demand("bench-profile", "perf", "wrk", "h2load", "nginx", "lighttpd", "h2o", "haproxy", "taskset", "tc")
    bench_web.enter_private_network()
    try:
        results = {part: PARTS[part]() for part in options.only}
    except HarnessError as error:
        print(f"bench-profile: {error}", file=sys.stderr)
        return 1
    Path(options.output).parent.mkdir(parents=True, exist_ok=True)
    Path(options.output).write_text(json.dumps(results, indent=2), encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main())
