"""The functions that nodes in the lab run, for System/hot_text.py.

Callgrind records what three nodes run while idle and during takeovers, and what one runs for each kind of request.
"""

import contextlib
import re
import subprocess
import tempfile
import time
from pathlib import Path

from bench import request_counts
from bench.demands import demand
from bench.request_counts import CALLGRIND, LOADS, control
from bench.web import enter_private_network
from lab import Lab
from node import BRAMBLE, Node

# Longer than the interval of the daemon's memory cleanup, and of most of its jobs.
IDLE_SECONDS = 40


def recorded_functions(pid: int, folder: str) -> set[str]:
    """The functions that a process has run since its instrumentation was switched on."""
    control(pid, "dump")
    profiles = "".join(file.read_text("utf-8", "replace") for file in Path(folder).glob("counts.*"))
    # A quote and a number mark a recursive call.
    return set(re.findall(r"^fn=([^'\n]+)", profiles, re.MULTILINE))


def record_cluster() -> set[str]:
    """The functions of idle nodes, and of takeovers after a lost cable, a hang and a crash."""
    # Callgrind is too slow for the default interval.
    with Lab(3, {"floating": {"interval": "300ms"}, "lights": {"output": "terminal"}}) as lab:

        def take_over_from(former: Node) -> Node:
            new = lab.wait_until(lambda: [node for node in lab.holders() if node is not former], "a takeover")[0]
            # Membership notices the loss later.
            time.sleep(8)
            return new

        for node in lab.nodes:
            node.start(through=(*CALLGRIND, f"--callgrind-out-file={node.directory}/counts"))
        lab.wait_formed(timeout=300)
        time.sleep(20)
        for node in lab.nodes:
            control(node.pid, "instrumentation", "on")
        time.sleep(IDLE_SECONDS)
        leader = lab.wait_until(lab.holders, "there is a leader")[0]
        for start_fault, end_fault in ((lab.pull, lab.replug), (Node.hang, Node.resume)):
            start_fault(leader)
            take_over_from(leader)
            end_fault(leader)
            time.sleep(8)
            leader = lab.wait_until(lab.holders, "there is a leader")[0]
        functions = recorded_functions(leader.pid, leader.directory)
        leader.kill()
        take_over_from(leader)
        return functions.union(*(recorded_functions(node.pid, node.directory) for node in lab.backups(leader)))


def record_requests() -> set[str]:
    """The functions of the web server and the proxy."""
    enter_private_network()
    with contextlib.ExitStack() as stack:
        server = request_counts.start_server(stack.enter_context(tempfile.TemporaryDirectory()), stack)
        for load in LOADS:
            server.send(load, 10)
        return recorded_functions(server.pid, server.place)


def record() -> set[str]:
    """Records the functions, and returns those that are the program's own."""
    demand("hot-text", "valgrind", "vgdb", "h2load", "nginx", "nm")
    symbols = subprocess.check_output(["nm", "--defined-only", "--format=just-symbols", BRAMBLE], text=True).split()
    return (record_cluster() | record_requests()).intersection(symbols)
