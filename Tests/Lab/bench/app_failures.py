"""What visitors notice when a copy of an app dies, or its computer is cut off: Bramble beside HAProxy.

Three nodes run the app, which is one in Node.js, and HAProxy runs on a fourth computer in front of the same copies.
Both spread 500 requests a second over all copies in turn, one proxy after the other.

Neither proxy may be the victim. So Bramble's visitors use the leader's own address: the floating address may send them
to the node that is cut off, which is a case for bench_failover.py.
"""

import contextlib
import json
import os
import subprocess
import time
from collections.abc import Iterator

from bench.progress import say
from harness.programs import NODE_JS_PROGRAM
from lab import Lab
from node import Node, toml

FOLDER = os.path.dirname(os.path.abspath(__file__))
SETTINGS = '[[app]]\nname = "bench"\npath = "/"\nport = 8000\nbalance = "round-robin"\n'
PROXY = "10.77.0.60"
# Its defaults but for the time to connect and for redispatch, which its manual recommends.
HAPROXY = """global
  nbthread 1
defaults
  mode http
  timeout connect 1s
  timeout client 60s
  timeout server 60s
  option redispatch
  retries 3
frontend web
  bind :80
  default_backend app
backend app
  balance roundrobin
"""
RATE = 500
# What is wanted of Bramble: the slowest request in milliseconds.
WANTED = {"killed": 100, "killed on the leader": 100, "cut off": 350}


def visit(lab: Lab, address: str, seconds: int) -> subprocess.Popen:
    """Has visitors ask at the same pace, whether answers come or not."""
    inside = ["nsenter", f"--net=/run/netns/{lab.client}", "--"]
    return subprocess.Popen(
        [*inside, "node", os.path.join(FOLDER, "visits.js"), f"http://{address}/", str(RATE), str(seconds)],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
    )


class Copies:
    """The app on each node."""

    def __init__(self, lab: Lab) -> None:
        self.processes = {node.name: self._start(node) for node in lab.nodes}

    @staticmethod
    def _start(node: Node) -> subprocess.Popen:
        inside = ["nsenter", f"--net=/run/netns/{node.namespace}", "--"]
        return subprocess.Popen(
            [*inside, "node", NODE_JS_PROGRAM, node.name, "8000", "0.0.0.0"],
            stdin=subprocess.DEVNULL,
            start_new_session=True,
        )

    def kill(self, node: Node) -> None:
        """Ends one without warning."""
        self.processes[node.name].kill()
        self.processes[node.name].wait()

    def revive(self, node: Node) -> None:
        """Starts it again."""
        self.processes[node.name] = self._start(node)

    def end(self) -> None:
        """Ends all."""
        for process in self.processes.values():
            process.kill()
            process.wait()


@contextlib.contextmanager
def haproxy(lab: Lab) -> Iterator[subprocess.Popen]:
    """HAProxy on a computer of its own in the lab."""
    namespace, settings = f"{lab.prefix}-h", os.path.join(lab.directory, "haproxy.cfg")
    lab._cable(namespace, "proxy", 60)
    servers = [f"  server {node.name} {node.address}:8000 check\n" for node in lab.nodes]
    with open(settings, "w", encoding="utf-8") as file:
        file.write(HAPROXY + "".join(servers))
    process = subprocess.Popen(
        ["nsenter", f"--net=/run/netns/{namespace}", "--", "haproxy", "-db", "-f", settings],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )
    try:
        yield process
    finally:
        process.kill()
        process.wait()


def strike(lab: Lab, fault: str, copies: Copies, victim: Node, address: str) -> dict:
    """Has visitors ask for a few seconds, takes one copy away after the first, and answers what they noticed."""
    visitors = visit(lab, address, 5)
    time.sleep(1.5)
    if fault.startswith("killed"):
        copies.kill(victim)
    else:
        lab.blackhole(victim)
    output, _ = visitors.communicate(timeout=120)
    if fault.startswith("killed"):
        copies.revive(victim)
    else:
        lab.unblackhole(victim)
    time.sleep(6)
    return json.loads(output)


def measure() -> list[dict]:
    """All faults, with a line for each."""
    rows = []
    with Lab(3) as lab:
        copies = Copies(lab)
        try:
            for node in lab.nodes:
                node.write_configuration(toml(node.configuration) + SETTINGS)
                node.start(write=False)
            leader = lab.wait_formed()
            with haproxy(lab):
                lab.wait_until(lambda: lab.http("/").status == 200 == lab.http("/", PROXY).status, "both answer")
                # Warm up Node.js, or the first proxy would pay for its JIT compiler.
                for address in (leader.address, PROXY):
                    visit(lab, address, 5).communicate(timeout=120)
                for fault, wanted in WANTED.items():
                    victim = leader if "leader" in fault else lab.backups(leader)[0]
                    ours = strike(lab, fault, copies, victim, leader.address)
                    peer = strike(lab, fault, copies, victim, PROXY)
                    is_ok = ours["failed"] == 0 and ours["slowest"] <= wanted
                    say(
                        f"an app is {fault}: slowest request {ours['slowest']:.0f} ms, {ours['failed']} failed "
                        f"(wanted {wanted} ms, none: {'ok' if is_ok else 'MISSED'}); "
                        f"HAProxy {peer['slowest']:.0f} ms, {peer['failed']} failed"
                    )
                    rows.append({"fault": fault, "bramble": ours, "haproxy": peer})
        finally:
            copies.end()
    return rows
