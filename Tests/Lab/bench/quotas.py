"""How much three nodes pass on together, beside HAProxy on one computer, where each has the same part of a processor.

The app is an nginx on each node that says a few words. Neither it nor the visitors are limited.
"""

import contextlib
import os
import statistics
import subprocess
from collections.abc import Iterator

from bench import cgroups
from bench.app_failures import PROXY, SETTINGS, haproxy
from bench.children import HarnessError, inside
from bench.progress import say
from bench.sharing import start
from bench.tool_output import find
from lab import FLOATING, Lab
from node import toml

# So much of a processor each proxy has: three of them leave enough for all else.
PART = 0.25
PERIOD = 10_000
WANTED = 2.5
NGINX = f"""daemon off; master_process off; pid FOLDER/pid; error_log stderr;
events {{ worker_connections 1024; }}
http {{ access_log off; keepalive_requests 1000000000; client_body_temp_path FOLDER; proxy_temp_path FOLDER;
  fastcgi_temp_path FOLDER; uwsgi_temp_path FOLDER; scgi_temp_path FOLDER;
  server {{ listen 8000; location / {{ return 200 "{"small " * 33}"; }} }} }}
"""


@contextlib.contextmanager
def quota(name: str, pid: int) -> Iterator[None]:
    """Has the kernel give a process, with all of its threads, only this part of a processor."""
    # Threads with real-time priority may not be in such a group.
    for thread in os.listdir(f"/proc/{pid}/task"):
        with contextlib.suppress(ProcessLookupError):
            os.sched_setscheduler(int(thread), os.SCHED_OTHER, os.sched_param(0))
    old = {"cpu.cfs_period_us": str(PERIOD), "cpu.cfs_quota_us": str(int(PART * PERIOD))}
    with cgroups.limited(name, pid, "cpu", old, {"cpu.max": f"{int(PART * PERIOD)} {PERIOD}"}):
        yield


def rate(lab: Lab, address: str) -> float:
    """Requests a second."""
    command = inside(lab.client, "wrk", "-t1", "-c96", "-d3s", f"http://{address}/")
    done = subprocess.run(command, capture_output=True, text=True, check=True, timeout=60)
    if "Non-2xx" in done.stdout:
        raise HarnessError(f"{address}: {done.stdout}")
    return float(find(r"Requests/sec:\s+([\d.]+)", done.stdout)[1])


def apps(lab: Lab) -> list[subprocess.Popen]:
    """One on each node."""
    processes = []
    for node in lab.nodes:
        folder = os.path.join(node.directory, "nginx")
        os.mkdir(folder)
        with open(f"{folder}/settings", "w", encoding="ascii") as file:
            file.write(NGINX.replace("FOLDER", folder))
        command = inside(node.namespace, "nginx", "-c", f"{folder}/settings")
        processes.append(subprocess.Popen(command, stdin=subprocess.DEVNULL))
    return processes


def measure() -> dict:
    """The medians, with a line that compares them."""
    with Lab(3) as lab, contextlib.ExitStack() as ends:
        for process in apps(lab):
            ends.callback(process.wait)
            ends.callback(process.kill)
        settings = SETTINGS.replace('balance = "round-robin"\n', "")
        for node in lab.nodes:
            node.configuration["floating"].update(share=True, share_by="connection")
            node.write_configuration(toml(node.configuration) + settings)
        start(lab, *lab.nodes, is_shared=True, write=False)
        peer = ends.enter_context(haproxy(lab))
        lab.wait_until(lambda: lab.http("/", PROXY).status == 200, "HAProxy answers")
        for name, pid in [("haproxy", peer.pid), *((node.name, node.pid) for node in lab.nodes)]:
            ends.enter_context(quota(f"{lab.prefix}-{name}", pid))
        rounds = [(rate(lab, FLOATING), rate(lab, PROXY)) for _ in range(5)]
    ours, theirs = (statistics.median(column) for column in zip(*rounds, strict=True))
    say(
        f"small answers, each proxy with {PART:.0%} of a processor: three nodes {ours:.0f}/s, HAProxy {theirs:.0f}/s, "
        f"{ours / theirs:.2f} times as much (wanted {WANTED}: {'ok' if ours / theirs >= WANTED else 'MISSED'})"
    )
    return {"three": ours, "haproxy": theirs}
