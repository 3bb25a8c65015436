"""What the tests of nodes, logs and the support file share."""

import contextlib
import json
from collections.abc import Iterator

from harness.cluster_settings import write_file
from harness.dashboard import PASSWORD, PORT, set_password
from harness.system_helper import Helper
from lab import FLOATING, Answer, Lab
from node import Node

HOSTILE = '<img src=x onerror="alert(1)">\x1b[2J\u202e'
ESCAPED = '<img src=x onerror="alert(1)">\\u{1b}[2J\\u{202e}'


@contextlib.contextmanager
def with_helpers(lab: Lab, sections: str = "") -> Iterator[dict[Node, Helper]]:
    """Starts all nodes, each with a stand-in for its helper and these sections in its file."""
    with contextlib.ExitStack() as stack:
        helpers = {node: stack.enter_context(Helper(node)) for node in lab.nodes}
        for node, helper in helpers.items():
            write_file(node, sections)
            helper.start_node(write=False)
        yield helpers


def member(asked: Node, node: Node) -> dict:
    """What one node knows about another."""
    return next(entry for entry in asked.status().report["cluster"]["members"] if entry["name"] == node.name)


class Client:
    """A client of the API that has signed in."""

    def __init__(self, node: Node, address: str = FLOATING, password: str = PASSWORD, role: str = "--admin") -> None:
        self.lab, self.address, self.token = node.lab, address, ""
        set_password(node, password, role)
        self.token = self.json("POST", "/api/session", {"password": password})["token"]

    def request(self, method: str, path: str, body: object = None) -> Answer:
        headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        headers |= {} if body is None else {"Content-Type": "application/json"}
        encoded = None if body is None else json.dumps(body).encode()
        return self.lab.http(path, self.address, method, headers, PORT, timeout=60, body=encoded)

    def json(self, method: str, path: str, body: object = None) -> dict:
        """The reply to a request that must succeed."""
        answer = self.request(method, path, body)
        assert answer.status == 200, answer
        return json.loads(answer.body)

    def error(self, method: str, path: str, body: object = None, status: int = 409) -> str:
        """The message of a request that must fail."""
        answer = self.request(method, path, body)
        assert answer.status == status, answer
        return json.loads(answer.body)["error"]["message"]
