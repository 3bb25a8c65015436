"""The web server beside Debian's nginx, lighttpd, Caddy and h2o: the same files, and a processor for each side.

Rounds are interleaved, so that what else the machine does hits all alike. Prints a table with ratios to the fastest
peer, and writes .build/bench/web.json. What is wanted stands beside each figure. To miss it is no failure of this
program.
"""

import argparse
import json
import math
import os
import random
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from typing import NamedTuple

from bench import handshake
from bench.children import HarnessError
from bench.demands import demand
from bench.processes import cpu_seconds, tree
from bench.progress import say
from bench.tool_output import find
from bench.web_servers import SERVERS, Ceiling, Server
from harness.certificates import make_certificate
from namespace import ip
from node import BRAMBLE, PROJECT

OUTPUT = os.path.join(PROJECT, ".build", "bench", "web.json")
# The servers that must work, and those that are no peers.
REQUIRED = ("bramble", "old", "nginx")
NO_PEERS = ("bramble", "old", "ceiling")
CEILING_PORT = 8099


class Load(NamedTuple):
    """One kind of request, and how many times the fastest peer's requests a second are wanted."""

    name: str
    path: str
    wanted: float
    secure: bool = False
    http2: bool = False
    headers: tuple[str, ...] = ()
    # New connections, each with one request.
    closes: bool = False
    connections: int = 64
    # The file that the ceiling answers with; empty if it takes no part.
    ceiling: str = ""


BROWSER = ("Accept-Encoding: gzip, deflate, br, zstd",)
LOADS = [
    Load("1 KiB", "/1k.bin", 1.0, ceiling="/1k.bin"),
    Load("10 KiB", "/10k.bin", 1.0, ceiling="/10k.bin"),
    Load("1 MiB", "/1m.bin", 1.0),
    Load("100 MiB", "/100m.bin", 0.95, connections=4),
    Load("100 KB page, as browsers ask", "/page.html", 1.1, headers=BROWSER),
    Load(
        "the same page, compressed by its site",
        "/packed/page.html",
        1.0,
        headers=BROWSER,
        ceiling="/packed/page.html.gz",
    ),
    Load("HTTPS, 10 KiB", "/10k.bin", 1.0, secure=True),
    Load("HTTPS, new connections", "/1k.bin", 1.0, secure=True, closes=True),
    Load("HTTP/2, 10 KiB", "/10k.bin", 1.05, secure=True, http2=True),
]


class Result(NamedTuple):
    """Requests a second, the slowest hundredth in milliseconds (nan if unknown), processor microseconds a request."""

    rate: float
    slowest: float
    cost: float


def make_site(folder: str) -> None:
    """Files that don't compress, and a page that does."""
    noise = random.Random(1)
    for name, size in (("1k", 1 << 10), ("10k", 10 << 10), ("1m", 1 << 20), ("100m", 100 << 20)):
        with open(f"{folder}/{name}.bin", "wb") as file:
            file.write(noise.randbytes(size))
    words = [noise.randbytes(noise.randrange(1, 5)).hex() for _ in range(2000)]
    page = "<!doctype html><title>page</title>"
    while len(page) < 100_000:
        page += f'<p class="text">{" ".join(noise.choices(words, k=40))}</p>\n'
    for name in ("page.html", "index.html"):
        with open(f"{folder}/{name}", "w", encoding="ascii") as file:
            file.write(page[:100_000])
    os.makedirs(f"{folder}/packed")
    shutil.copy(f"{folder}/page.html", f"{folder}/packed")
    subprocess.run(["gzip", "-9k", f"{folder}/packed/page.html"], check=True)


MILLISECONDS = {"us": 0.001, "ms": 1.0, "s": 1000.0, "m": 60000.0}


def run_wrk(load: Load, address: str, seconds: int) -> tuple[float, float, int]:
    """Requests a second, the slowest hundredth, and how many there were."""
    headers = [
        part for header in load.headers + (("Connection: close",) if load.closes else ()) for part in ("-H", header)
    ]
    done = subprocess.run(
        ["taskset", "-c", "1", "wrk", "-t1", f"-c{load.connections}", f"-d{seconds}s", "--latency", *headers, address],
        capture_output=True,
        text=True,
        check=True,
        timeout=seconds + 60,
    )
    if "Non-2xx" in done.stdout:
        raise HarnessError(f"{address}: {done.stdout}")
    rate = float(find(r"Requests/sec:\s+([\d.]+)", done.stdout)[1])
    slowest = find(r"99%\s+([\d.]+)(us|ms|s|m)", done.stdout)
    return rate, float(slowest[1]) * MILLISECONDS[slowest[2]], int(find(r"(\d+) requests in", done.stdout)[1])


def run_h2load(load: Load, address: str, seconds: int) -> tuple[float, float, int]:
    """The same by HTTP/2."""
    done = subprocess.run(
        ["taskset", "-c", "1", "h2load", "-t1", "-c8", "-m8", f"-D{seconds}", address],
        capture_output=True,
        text=True,
        check=True,
        timeout=seconds + 60,
    )
    good = int(find(r"(\d+) 2xx", done.stdout)[1])
    if not good:
        raise HarnessError(f"{address}: {done.stdout}")
    return float(find(r"([\d.]+) req/s", done.stdout)[1]), float("nan"), good


def measure(server: Server, load: Load, seconds: int) -> Result:
    """One round."""
    address = f"{'https' if load.secure else 'http'}://127.0.0.1:{server.port + (1 if load.secure else 0)}{load.path}"
    # The previous server may still be working off its last requests, on the same processor.
    time.sleep(0.3)
    processes = tree(server.pid)
    before = cpu_seconds(processes)
    rate, slowest, count = (run_h2load if load.http2 else run_wrk)(load, address, seconds)
    return Result(rate, slowest, 1e6 * (cpu_seconds(processes) - before) / max(1, count))


def medians_of(servers: list[Server], load: Load, rounds: int, seconds: int) -> dict[str, Result]:
    """The medians of all rounds, by the servers' names. One that can't serve this load is left out."""
    results: dict[str, list[Result]] = {server.name: [] for server in servers}
    for _ in range(rounds):
        for server in servers:
            try:
                if server.name in results:
                    results[server.name].append(measure(server, load, seconds))
            except HarnessError as error:
                if server.name in REQUIRED:
                    raise
                say(f"without {server.name}: {str(error).splitlines()[0]}")
                del results[server.name]
    return {
        name: Result(*(statistics.median(column) for column in zip(*found, strict=True)))
        for name, found in results.items()
    }


def compare(servers: list[Server], loads: list[Load], rounds: int, seconds: int) -> list[dict]:
    """Measures and prints each load."""
    rows = []
    for load in loads:
        ceilings = [Ceiling(servers[0].folder, CEILING_PORT, load.ceiling)] if load.ceiling else []
        try:
            medians = medians_of(servers + ceilings, load, rounds, seconds)
        finally:
            for ceiling in ceilings:
                ceiling.end()
        ours = medians["bramble"]
        fastest = max((name for name in medians if name not in NO_PEERS), key=lambda name: medians[name].rate)
        ratio = ours.rate / medians[fastest].rate
        rows.append(
            {
                "load": load.name,
                "fastest peer": fastest,
                "ratio": round(ratio, 2),
                "ratio to nginx": round(ours.rate / medians["nginx"].rate, 2),
                "wanted": load.wanted,
                **{name: result._asdict() for name, result in medians.items()},
            }
        )
        texts = [
            f"{name} {result.rate:.0f}/s, p99 {result.slowest:.1f} ms, {result.cost:.1f} µs"
            for name, result in medians.items()
        ]
        if "old" in medians:
            texts.append(f"{ours.rate / medians['old'].rate:.2f} × the old version")
        if load.secure and not math.isnan(ours.slowest):
            texts.append(f"p99: {ours.slowest / medians['nginx'].slowest:.2f} × nginx's (wanted 1.0 at most)")
        verdict = "ok" if ratio >= load.wanted else "MISSED"
        print(
            f"{load.name}: {ratio:.2f} × {fastest} (wanted {load.wanted}: {verdict})\n    " + "\n    ".join(texts),
            flush=True,
        )
    return rows


def enter_private_network() -> None:
    """Begins anew in a network that has nothing but loopback: the servers are seen by nobody."""
    if os.environ.get("BRAMBLE_BENCH_WEB") is None:
        os.environ["BRAMBLE_BENCH_WEB"] = "inside"
        os.execvp("unshare", ["unshare", "--net", "--", sys.executable, *sys.orig_argv[1:]])
    ip("link", "set", "lo", "up")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=6, help="of each kind of request with each server (6)")
    parser.add_argument("--seconds", type=int, default=4, help="of each round (4)")
    parser.add_argument("--only", default="", help="kinds of requests whose names have this in them")
    parser.add_argument("--servers", default="", help="leave out others, such as nginx")
    parser.add_argument("--output", default=OUTPUT, help="where the JSON goes")
    options = parser.parse_args()
    demand("bench-web", "wrk", "h2load", "nginx", "lighttpd", "caddy", "h2o", "gcc", "taskset")
    enter_private_network()
    folder = tempfile.mkdtemp(prefix="bramble-web-")
    servers: list[Server] = []
    try:
        os.chmod(folder, 0o755)
        os.makedirs(f"{folder}/site")
        make_site(f"{folder}/site")
        make_certificate(folder)
        handshake.prefer_as_browsers_do(folder)
        chosen = [kind for kind in SERVERS if kind.name in REQUIRED or not options.servers]
        servers = [kind(folder, 8000 + 10 * index) for index, kind in enumerate(chosen)]
        # Until each has given back what only its start needed.
        time.sleep(20)
        for server in servers:
            say(f"{server.name}: {server.version}, {server.memory / 1e6:.0f} MB")
        agreed = handshake.check_same({server.name: server.port + 1 for server in servers}, folder)
        say(f"all do the same handshake: {agreed}")
        loads = [load for load in LOADS if options.only in load.name]
        rows = compare(servers, loads, options.rounds, options.seconds)
        os.makedirs(os.path.dirname(options.output), exist_ok=True)
        with open(options.output, "w", encoding="utf-8") as file:
            json.dump({"binary": BRAMBLE, "rows": rows}, file, indent=2)
    except HarnessError as error:
        print(f"bench-web: {error}", file=sys.stderr)
        return 1
    finally:
        for server in servers:
            server.end()
        shutil.rmtree(folder, ignore_errors=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
