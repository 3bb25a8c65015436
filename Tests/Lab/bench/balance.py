"""An app behind Bramble, beside the same app behind Debian's nginx and HAProxy.

Each proxy has the first processor; the client and the app share the second one. The app is an nginx that says a few
words, so that nearly all of the time is the proxy's. Rounds are interleaved. Prints a table with ratios to the faster
peer, and writes .build/bench/balance.json. What is wanted stands beside each figure. To miss it is no failure of this
program.
"""

import argparse
import json
import os
import statistics
import sys
import tempfile
import time

from bench import app_failures, handshake, quotas, sharing
from bench.children import HarnessError
from bench.demands import demand
from bench.progress import say
from bench.web import Load, compare, enter_private_network, make_site, measure
from bench.web_servers import Bramble, Nginx, OldBramble, Server
from harness.certificates import make_certificate
from node import BRAMBLE_OLD, PROJECT

OUTPUT = os.path.join(PROJECT, ".build", "bench", "balance.json")
APP = 8090
APP_SETTINGS = f'[[app]]\nname = "bench"\npath = "/"\nport = {APP}\n'
LOADS = [
    Load("small answers", "/small", 1.05),
    Load("100 KB", "/page.html", 1.0),
    Load("small answers, new connections", "/small", 1.0, closes=True),
    Load("small answers, HTTPS", "/small", 1.05, secure=True),
]


class App(Nginx):
    """What is behind the proxies."""

    name = "app"
    processor = 1
    settings = Nginx.settings.replace(
        "location /packed/", f'location = /small {{ return 200 "{"small " * 33}"; }} location /packed/'
    )


class BrambleProxy(Bramble):
    """A node whose whole site is the app."""

    settings = Bramble.settings + APP_SETTINGS


class OldBrambleProxy(OldBramble):
    """The same with an earlier version."""

    settings = OldBramble.settings + APP_SETTINGS


class NginxProxy(Nginx):
    """As its manual shows it, with connections that are used again."""

    settings = Nginx.settings.replace(
        "  server {", f"  upstream app {{ server 127.0.0.1:{APP}; keepalive 64; }}\n  server {{", 1
    ).replace(
        "location /packed/ { gzip off; gzip_static on; }",
        'location / { gzip off; proxy_pass http://app; proxy_http_version 1.1; proxy_set_header Connection ""; '
        "proxy_set_header Host $host; proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for; }",
    )


class HAProxy(Server):
    """One thread, as for one processor."""

    name = "haproxy"
    question = ("haproxy", "-v")
    settings = f"""global
  nbthread 1
  maxconn 4096
defaults
  mode http
  timeout connect 1s
  timeout client 60s
  timeout server 60s
  http-reuse always
  option forwardfor
frontend web
  bind 127.0.0.1:PORT
  bind 127.0.0.1:SECURE ssl crt FOLDER/both.pem
  default_backend app
backend app
  server app 127.0.0.1:{APP}
"""

    def command(self) -> list[str]:
        """Its certificate and its key are in one file."""
        with open(f"{self.folder}/both.pem", "w", encoding="ascii") as both:
            for name in ("cert.pem", "key.pem"):
                with open(f"{self.folder}/{name}", encoding="ascii") as part:
                    both.write(part.read())
        return ["haproxy", "-db", "-f", self.file]


def added_latency(app: Server, proxies: list[Server], rounds: int, seconds: int) -> dict[str, float]:
    """By how many microseconds the 99th percentile is longer than without a proxy, for one request at a time."""
    load = Load("one at a time", "/small", 1.0, connections=1)
    times = [[measure(server, load, seconds).slowest * 1000 for server in (app, *proxies)] for _ in range(rounds)]
    direct, *others = (statistics.median(column) for column in zip(*times, strict=True))
    added = {proxy.name: through - direct for proxy, through in zip(proxies, others, strict=True)}
    verdict = "ok" if added["bramble"] <= added["haproxy"] else "MISSED"
    figures = ", ".join(f"{name} {more:.0f} µs" for name, more in added.items())
    say(f"added latency, p99: {figures} (wanted HAProxy's at most: {verdict})")
    return added


def main() -> int:
    """Measures all, and writes what came of it."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=6, help="of each kind of request with each proxy (6)")
    parser.add_argument("--seconds", type=int, default=3, help="of each round (3)")
    parser.add_argument("--only", default="", help="only kinds of requests whose names have this in them")
    parser.add_argument("--output", default=OUTPUT, help="where the JSON goes")
    options = parser.parse_args()
    demand("bench-balance", "wrk", "nginx", "haproxy", "node", "taskset")
    enter_private_network()
    failures = app_failures.measure() if options.only in "an app is killed" else []
    shared = sharing.measure() if options.only in "one address, all nodes" else None
    limited = latency = None
    if options.only in "three nodes, small answers":
        try:
            limited = quotas.measure()
        except HarnessError as error:
            say(str(error))
    servers: list[Server] = []
    with tempfile.TemporaryDirectory(prefix="bramble-bench-") as folder:
        os.chmod(folder, 0o755)
        os.makedirs(f"{folder}/site")
        make_site(f"{folder}/site")
        make_certificate(folder)
        handshake.prefer_as_browsers_do(folder)
        try:
            servers.append(App(folder, APP))
            servers += [BrambleProxy(folder, 8000), NginxProxy(folder, 8010), HAProxy(folder, 8020)]
            if BRAMBLE_OLD:
                servers.append(OldBrambleProxy(folder, 8030))
            time.sleep(3)
            loads = [load for load in LOADS if options.only in load.name]
            rows = compare(servers[1:], loads, options.rounds, options.seconds)
            if options.only in "added latency":
                latency = added_latency(servers[0], servers[1:], options.rounds, options.seconds)
        except HarnessError as error:
            say(str(error))
            return 1
        finally:
            for server in servers:
                server.end()
    os.makedirs(os.path.dirname(options.output), exist_ok=True)
    with open(options.output, "w", encoding="utf-8") as file:
        results = {"loads": rows, "latency": latency, "failures": failures, "sharing": shared, "limited": limited}
        json.dump(results, file, indent=2)
    return 0


if __name__ == "__main__":
    sys.exit(main())
