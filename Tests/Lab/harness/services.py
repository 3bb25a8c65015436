"""A TCP service on a lab's nodes, and its clients."""

import contextlib
import socket
import subprocess
import sys
from collections.abc import Iterator

from lab import FLOATING, Lab
from namespace import socket_in
from node import NoAnswer, Node, toml

# A service at another port than on the nodes, and one that isn't there.
SETTINGS = """
[[service]]
port = 5000
to = 6000

[[service]]
port = 5001
"""
PROGRAM = """
import contextlib, socket, sys, threading
server = socket.create_server((sys.argv[1], 6000), family=socket.AF_INET6 if ":" in sys.argv[1] else socket.AF_INET)
def serve(client):
    with client, contextlib.suppress(OSError):
        client.sendall(sys.argv[2].encode() + b"\\n")
        while text := client.recv(100):
            client.sendall(text)
while True:
    threading.Thread(target=serve, args=server.accept()[:1]).start()
"""


@contextlib.contextmanager
def program(node: Node, address: str) -> Iterator[None]:
    """The program on a node, which listens at this address alone."""
    child = subprocess.Popen(
        ["nsenter", f"--net=/run/netns/{node.namespace}", "--", sys.executable, "-c", PROGRAM, address, node.name]
    )
    try:
        yield
    finally:
        child.kill()
        child.wait()


def who(place: str, port: int = 5000, address: str = FLOATING) -> str:
    """The name of the node that one gets to from a namespace."""
    with socket_in(place, socket.AF_INET6 if ":" in address else socket.AF_INET, socket.SOCK_STREAM) as wire:
        wire.settimeout(5)
        try:
            wire.connect((address, port))
            return wire.recv(100).decode().strip()
        except ConnectionRefusedError:
            return "refused"
        except OSError as error:
            raise NoAnswer(f"{address}:{port}: {error}") from error


def started(lab: Lab) -> Node:
    """Starts all nodes with the services, and answers the leader."""
    for node in lab.nodes:
        node.write_configuration(toml(node.configuration) + SETTINGS)
        node.start(write=False)
    return lab.wait_settled()


@contextlib.contextmanager
def connected(lab: Lab, places: list[str], home: Node) -> Iterator[list[socket.socket]]:
    """A connection from each of these namespaces to the service on `home`."""
    with contextlib.ExitStack() as stack:
        lab.wait_until(lambda: all(n.status().report["services"][0]["nodes"] for n in lab.nodes), "all know of it")
        lab.wait_until(lambda: {who(place) for place in places} == {home.name}, "all get there")
        wires = [stack.enter_context(socket_in(place, socket.AF_INET, socket.SOCK_STREAM)) for place in places]
        for wire in wires:
            wire.settimeout(30)
            wire.connect((FLOATING, 5000))
            assert wire.recv(100)
        yield wires
