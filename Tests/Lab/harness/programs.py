"""Apps on the nodes of a lab, as real programs."""

import contextlib
import json
import os
import subprocess
import sys
from collections.abc import Callable, Iterator
from typing import Any

from lab import Lab
from node import Node, toml

PROGRAM = os.path.join(os.path.dirname(__file__), "app.py")
NODE_JS_PROGRAM = os.path.join(os.path.dirname(__file__), "app.js")
SETTINGS = """
[[app]]
name = "guestbook"
path = "/guestbook"
port = 8000
check = "/up"
"""
# For tests with one copy left, in which a slow connection to it would be an error.
LONG_CONNECT_TIMEOUT = SETTINGS + 'connect_timeout = "10s"\n'
TURNS = SETTINGS + 'balance = "round-robin"\n'


class Program:
    """A copy of the app on one node."""

    def __init__(self, node: Node, port: int = 8000) -> None:
        self._run(node.namespace, node.name, str(port))

    @classmethod
    def outside(cls, namespace: str, name: str, port: int = 8000) -> "Program":
        """The same on a computer that is no node."""
        program = cls.__new__(cls)
        program._run(namespace, name, str(port), "0.0.0.0")
        return program

    @classmethod
    def of_node_js(cls, node: Node) -> "Program":
        """The one in Node.js."""
        program = cls.__new__(cls)
        program._run(node.namespace, node.name, "8000", program=("node", NODE_JS_PROGRAM))
        return program

    def _run(self, namespace: str, *arguments: str, program: tuple[str, ...] = (sys.executable, PROGRAM)) -> None:
        self.process = subprocess.Popen(
            ["nsenter", f"--net=/run/netns/{namespace}", "--", *program, *arguments],
            stdin=subprocess.DEVNULL,
            start_new_session=True,
        )

    def kill(self) -> None:
        """Ends it without warning."""
        self.process.kill()
        self.process.wait()


@contextlib.contextmanager
def running(
    lab: Lab, settings: str = SETTINGS, make: Callable[[Node], Program] = Program
) -> Iterator[tuple[Node, dict[str, Program]]]:
    """A cluster with the app on each node; the leader, and the copies by their nodes' names."""
    programs = {node.name: make(node) for node in lab.nodes}
    try:
        for node in lab.nodes:
            node.write_configuration(toml(node.configuration) + settings)
            node.start(write=False)
        leader = lab.wait_settled() if len(lab.nodes) > 1 else lab.wait_formed()
        lab.wait_until(lambda: all(well(node) == len(lab.nodes) for node in lab.nodes), "all know of all copies")
        yield leader, programs
    finally:
        for program in programs.values():
            program.kill()


def well(node: Node) -> int:
    """How many copies of the first app get requests, as a node sees it. One that has just started knows of none."""
    apps = node.status().report.get("apps") or [{"copies": []}]
    return [copy["state"] for copy in apps[0]["copies"]].count("up")


def ask(lab: Lab, path: str = "/guestbook/", **options: Any) -> dict:  # noqa: ANN401
    """What the app says that it was asked."""
    answer = lab.http(path, **options)
    assert answer.status == 200, (answer.status, answer.body[:300])
    return json.loads(answer.body)


def app_states(node: Node) -> dict[str, str]:
    """The state of the first app on each node, as this node sees it."""
    apps = node.status().report.get("apps") or [{"copies": []}]
    return {copy["name"]: copy["state"] for copy in apps[0]["copies"]}


def wait_app(lab: Lab, node: Node, state: str) -> None:
    """Waits until all nodes see the app on this node in this state."""
    lab.wait_until(
        lambda: all(app_states(other).get(node.name) == state for other in lab.nodes), f"the app is {state} there"
    )
