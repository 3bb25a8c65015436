"""Apps that keep sessions in memory, with a real Socket.IO server and client."""

import json
import os
import subprocess

from harness.programs import Program, running, wait_app
from lab import Lab
from node import Node

CHAT = ("/usr/bin/python3", os.path.join(os.path.dirname(__file__), "chat.py"))
SETTINGS = """
[http]
trusted_proxies = ["10.77.0.0/24"]

[[app]]
name = "chat"
path = "/socket.io"
port = 8000
"""


class Chat(Program):
    """The server on one node."""

    def __init__(self, node: Node) -> None:
        self._run(node.namespace, "serve", node.name, program=CHAT)


def sessions(lab: Lab, node: Node) -> list[str]:
    """The copy of each of 24 visitors who come to this node through one proxy."""
    visitors = [f"203.0.113.{number}" for number in range(1, 25)]
    command = ["nsenter", f"--net=/run/netns/{lab.client}", "--", *CHAT, f"http://{node.address}", *visitors]
    return json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True, timeout=120).stdout)


def test_each_visitor_falls_back_to_one_copy_when_the_nearest_dies(lab):
    with running(lab, SETTINGS, Chat) as (leader, programs):
        assert set(sessions(lab, leader)) == {leader.name}
        programs[leader.name].kill()
        wait_app(lab, leader, "down")
        copies = sessions(lab, leader)
        assert set(copies) == {node.name for node in lab.backups(leader)}, "\n".join(copies)
        assert sessions(lab, leader) == copies
