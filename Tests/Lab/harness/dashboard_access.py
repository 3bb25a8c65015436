"""New clusters, machines with an uptime of their own, and the dashboard's API without a browser."""

import json
import os
import subprocess
import time
from typing import Any

from harness.dashboard import PASSWORD, PORT
from lab import Lab
from node import PROJECT, Node

PLACEHOLDER = f"{PROJECT}/overlays/rootfs/usr/share/bramble/site"
TAKE_PASSWORD = f"{PROJECT}/overlays/rootfs/usr/lib/bramble/take-password"


def new_cluster(nodes: int) -> Lab:
    """Nodes as they come from flashed cards, not started. They get a floating address only from a DHCP server."""
    lab = Lab(nodes, site=PLACEHOLDER)
    for node in lab.nodes:
        del node.configuration["cluster"], node.configuration["floating"]
    return lab


def power_on(node: Node, seconds_ago: int = 0) -> None:
    """Starts the daemon in a time namespace, on a machine that has booted so many seconds ago."""
    offset = seconds_ago - int(time.clock_gettime(time.CLOCK_BOOTTIME))
    node.start(through=("unshare", "--time", f"--boottime={offset}"))


def call(node: Node, method: str, path: str, token: str = "", body: dict | None = None) -> tuple[int, Any]:
    """The status and the JSON that a node's API answers."""
    headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
    data = None if body is None else json.dumps(body).encode()
    answer = node.lab.http(path, node.address, method, headers, PORT, timeout=60, body=data)
    return answer.status, json.loads(answer.body)


def ready_call(node: Node, method: str, path: str, token: str = "", body: dict | None = None) -> tuple[int, Any]:
    """The first answer that doesn't say that the node is still starting."""

    def answered() -> tuple[int, Any] | None:
        answer = call(node, method, path, token, body)
        return None if answer[0] == 503 else answer

    return node.lab.wait_until(answered, f"{node.name} answers {method} {path}")


def try_password(node: Node, password: str) -> int:
    """The status of an attempt to sign in."""
    return ready_call(node, "POST", "/api/session", body={"password": password})[0]


def sign_in(node: Node, password: str = PASSWORD) -> str:
    """A session's bearer token."""
    status, session = ready_call(node, "POST", "/api/session", body={"password": password})
    assert status == 200, session
    return session["token"]


def role(node: Node, token: str) -> str | int:
    """The role that a node gives a token, or the status with which it refuses it."""
    status, session = ready_call(node, "GET", "/api/session", token)
    return session["role"] if status == 200 else status


def scoped_token(node: Node, scope: str) -> str:
    """A new token that has its scope as its name."""
    made = node.run_command("token", "new", "--name", scope, "--scope", scope, "--socket", node.socket_path)
    assert made.returncode == 0, made.stderr
    return made.stdout.strip()


def boot_card(node: Node, contents: bytes, name: str = "admin-password.txt",
              is_locked: bool = False) -> tuple[str, str]:
    """Runs what a card runs at boot, with this file on a read-only boot partition that exists only meanwhile.

    Returns the names that are left on the partition, and the notice for the owner."""
    boot, programs = f"{node.directory}/boot", f"{node.directory}/bin"
    for folder in (boot, programs, node.data_path):
        os.makedirs(folder, exist_ok=True)
    if not os.path.exists(f"{programs}/bramble"):
        os.symlink(node.program, f"{programs}/bramble")
    # On a locked card, the file can't be removed.
    lock = 'ln -s /bin/false "$3/shred";' if is_locked else 'rm -f "$3/shred";'
    script = f"""mount -t tmpfs card "$1"; cat >"$1/{name}"; mount -o remount,ro "$1"; mount -t tmpfs notices /run
        {lock} PATH="$3:$PATH" {TAKE_PASSWORD} "$1" "$2"; [ ! -w "$1" ]; ls "$1" """
    done = subprocess.run(["unshare", "--mount", "sh", "-ec", script, "-", boot, node.data_path, programs],
                          input=contents, capture_output=True, timeout=60, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout.decode().strip(), done.stderr.decode()


def edits(changes: dict[str, object], **more: object) -> dict:
    """The body of a change."""
    return {"edits": [{"path": path, "value": value} for path, value in changes.items()], **more}
