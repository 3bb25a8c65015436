"""Allocations, retains and instructions per request of the release build, counted by Callgrind.

Only the web server's thread counts, and not the kernel. The requests come one at a time, so the counts hardly depend on
the machine's load. Prints a table, or JSON.
"""

import argparse
import contextlib
import json
import os
import re
import subprocess
import sys
import tempfile
from collections import Counter
from pathlib import Path

from bench import table
from bench.balance import APP, App
from bench.children import HarnessError
from bench.demands import demand
from bench.web import Load, enter_private_network
from bench.web_servers import Bramble
from harness.certificates import make_certificate

# Enough that the event loop's timers hardly count. Each new connection takes a new client.
REQUESTS, CONNECTIONS = 2000, 200
CALLGRIND = "valgrind --tool=callgrind --instr-atstart=no --compress-strings=no --demangle=no --fair-sched=yes".split()
FUNCTIONS = {
    "allocations": ("malloc", "calloc", "realloc", "posix_memalign", "aligned_alloc"),
    "retains": ("swift_retain", "swift_retain_n"),
}
BROWSER = (
    "user-agent: Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36",
    "accept: image/avif,image/webp,image/apng,image/svg+xml,image/*,*/*;q=0.8",
    "accept-encoding: gzip, deflate, br, zstd",
    "accept-language: en-GB,en;q=0.9",
    "referer: https://example.org/",
    "sec-fetch-dest: image",
    "sec-fetch-mode: no-cors",
    "sec-fetch-site: same-origin",
    "priority: u=1, i",
)
LOADS = [
    Load("file", "/1k.bin", 0),
    Load("file, HTTPS", "/1k.bin", 0, secure=True),
    Load("file, HTTP/2 from a browser", "/1k.bin", 0, secure=True, http2=True, headers=BROWSER),
    Load("app", "/small", 0),
    Load("app, new connection", "/small", 0, closes=True, headers=("connection: close",)),
]


def control(pid: int, *words: str) -> None:
    """Sends Callgrind a command, and waits until it is done."""
    subprocess.run(["vgdb", f"--pid={pid}", *words], capture_output=True, check=True, timeout=120)


class Counted(Bramble):
    """A node under Callgrind, which writes a file for each thread at each dump."""

    settings = Bramble.settings + f'[[app]]\nname = "bench"\npath = "/small"\nport = {APP}\n'
    start_timeout = 300

    def command(self) -> list[str]:
        """As `Bramble.command`."""
        return [*CALLGRIND, "--separate-threads=yes", f"--callgrind-out-file={self.place}/counts", *super().command()]

    def send(self, load: Load, requests: int) -> None:
        """Sends requests one after the other."""
        address = f"{'https' if load.secure else 'http'}://127.0.0.1:{self.port + load.secure}{load.path}"
        options = [] if load.http2 else ["--h1"]
        options += [part for header in load.headers for part in ("-H", header)]
        runs = requests if load.closes else 1
        for _ in range(runs):
            command = ["h2load", f"-n{requests // runs}", *options, address]
            said = subprocess.run(command, capture_output=True, text=True, check=False, timeout=300).stdout
            if f" {requests // runs} 2xx" not in said:
                raise HarnessError(f"{address}: {said}")

    def count(self, load: Load, requests: int) -> Counter[str]:
        """The counts for so many requests, of the thread that has parsed them."""
        control(self.pid, "zero")
        self.send(load, requests)
        control(self.pid, "dump")
        files = list(Path(self.place).glob("counts.*"))
        threads = [parse(file.read_text("utf-8", "replace")) for file in files]
        for file in files:
            file.unlink()
        return max(threads, key=lambda counts: counts["parsing"])


def parse(profile: str) -> Counter[str]:
    """Sums up a file in Callgrind's format."""
    calls: Counter[str] = Counter()
    for name, count in re.findall(r"^cfn=(.*)\ncalls=(\d+)", profile, re.MULTILINE):
        calls[name] += int(count)
    counts = Counter({kind: sum(calls[name] for name in names) for kind, names in FUNCTIONS.items()})
    counts["parsing"] = sum(count for name, count in calls.items() if "RequestParser" in name)
    counts["instructions"] = sum(map(int, re.findall(r"^totals: (\d+)", profile, re.MULTILINE)))
    return counts


def start_server(folder: str, stack: contextlib.ExitStack) -> Counted:
    """Starts an instrumented node with a site and an app. Closing `stack` ends them."""
    os.chmod(folder, 0o755)
    Path(folder, "site").mkdir()
    for name in ("1k.bin", "index.html"):
        Path(folder, "site", name).write_bytes(os.urandom(1024))
    make_certificate(folder)
    stack.callback(App(folder, APP).end)
    server = Counted(folder, 8000)
    stack.callback(server.end)
    control(server.pid, "instrumentation", "on")
    return server


def measure(folder: str) -> dict[str, dict[str, float]]:
    """The counts per request, by load."""
    results, kinds = {}, (*FUNCTIONS, "instructions")
    with contextlib.ExitStack() as stack:
        server = start_server(folder, stack)
        for load in LOADS:
            # The first run fills the caches, and the second has what a run costs without its further requests.
            further = CONNECTIONS if load.closes else REQUESTS
            _, few, many = (server.count(load, requests) for requests in (10, 10, 10 + further))
            results[load.name] = {kind: max(0, many[kind] - few[kind]) / further for kind in kinds}
    return results


def main() -> int:
    """Measures, and prints the results."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--json", action="store_true", help="print JSON")
    options = parser.parse_args()
    demand("bench-counts", "valgrind", "vgdb", "h2load", "nginx", "taskset")
    enter_private_network()
    with tempfile.TemporaryDirectory(prefix="bramble-bench-") as folder:
        results = measure(folder)
    lines = [[name, *(f"{count:,.0f}" for count in counts.values())] for name, counts in results.items()]
    print(json.dumps(results) if options.json else table.aligned([["", *FUNCTIONS, "instructions"], *lines], {0}))
    return 0


if __name__ == "__main__":
    sys.exit(main())
