"""Ways to damage a file, and a cluster with something to lose."""

import dataclasses
import hashlib
from collections.abc import Callable
from pathlib import Path

from harness.cluster_settings import PLUM, config, run, wait_private
from harness.dashboard import set_password
from harness.dashboard_access import role, scoped_token, sign_in
from harness.data_folder import HOST, publish
from node import Node


def flip(path: Path) -> None:
    """Flips the lowest bit near the end, where most text files stay well-formed."""
    content = bytearray(path.read_bytes().ljust(2))
    content[-2] ^= 1
    path.write_bytes(content)


DAMAGES: dict[str, Callable[[Path], object]] = {
    "missing": Path.unlink,
    "empty": lambda path: path.write_bytes(b""),
    "zeroed": lambda path: path.write_bytes(bytes(path.stat().st_size)),
    "cut": lambda path: path.write_bytes(path.read_bytes()[:-1]),
    "flipped": flip,
}


def lose(node: Node, name: str, damage: str = "missing") -> None:
    """Kills a node, and damages both copies of a state file."""
    node.kill()
    for copy in (name, f"{name}.copy"):
        DAMAGES[damage](Path(node.data_path, copy))


def object_path(node: Node, content: bytes) -> Path:
    digest = hashlib.sha256(content).hexdigest()
    return Path(node.data_path, "store/objects", digest[:2], digest[2:])


def codes(node: Node) -> set[str]:
    """The conditions that a node knows."""
    return {condition["code"] for condition in node.status().report["conditions"]}


def wait_code(node: Node, code: str) -> None:
    node.lab.wait_until(lambda: code in codes(node), f"{node.name} reports {code}")


def serves(node: Node, text: str, host: str = "") -> bool:
    """Whether a node has this front page. Any other page fails the test."""
    answer = node.lab.http("/", node.address, headers={"Host": host} if host else {})
    assert answer.status >= 500 or answer.body == text.encode(), f"{answer.body[:80]!r}\n{node.lab.describe()}"
    return answer.status == 200


@dataclasses.dataclass
class Contents:
    """Two sites, a private page, a password, a token and a revoked one."""

    token: str
    revoked: str
    session: str

    @classmethod
    def create(cls, node: Node) -> "Contents":
        publish(node, "main")
        publish(node, "blog", "--site", HOST)
        config(node, "set", 'protect."/private".users.ann', PLUM)
        set_password(node)
        contents = cls(scoped_token(node, "read"), scoped_token(node, "admin"), sign_in(node))
        assert run(node, "token", "revoke", "admin").returncode == 0
        return contents

    def wait_at(self, node: Node) -> None:
        """Waits until a node has all of it, and fails if it shows anything else first."""
        wait_private(node)
        node.lab.wait_until(lambda: serves(node, "main") and serves(node, "blog", HOST), "it serves both sites")
        assert [role(node, token) for token in (self.token, self.revoked, self.session)] == ["read", 401, "admin"]
