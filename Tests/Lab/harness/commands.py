"""Runs commands on a lab's nodes and on its client."""

import contextlib
import os
import pty
import subprocess
from collections.abc import Iterator

from lab import Lab
from node import BRAMBLE, Node

# Not root, but with access to the socket, like a member of the group bramble.
MEMBER = ("setpriv", "--reuid=65534", "--inh-caps=+dac_override", "--ambient-caps=+dac_override")


def command(node: Node, *arguments: str, timeout: float = 90) -> subprocess.CompletedProcess:
    """Runs a command that asks this node's daemon."""
    return node.run_command(*arguments, "--socket", node.socket_path, timeout=timeout)


def at_terminal(node: Node, *arguments: str, typed: str = "") -> tuple[int, str]:
    """Runs a command at a terminal, and types the answer to its question. Returns the status and the output."""
    child, terminal = pty.fork()
    if child == 0:
        line = node.command(*arguments, "--socket", node.socket_path)
        os.execvpe(line[0], line, node.environment())
    seen, asked = b"", False
    while True:
        try:
            piece = os.read(terminal, 4096)
        except OSError:  # the command has ended, and nobody has the other side any more
            break
        seen += piece
        if b"[y/N]" in seen and not asked:
            asked = True
            os.write(terminal, typed.encode())
    _, status = os.waitpid(child, 0)
    os.close(terminal)
    return os.waitstatus_to_exitcode(status), " ".join(seen.decode().split())


def ask(node: Node, *arguments: str) -> subprocess.CompletedProcess:
    """Like `command`, with a timeout of one minute."""
    return command(node, *arguments, timeout=60)


def shell(lab: Lab, script: str, **variables: str) -> subprocess.CompletedProcess:
    """Runs a script on the client, in the lab's folder."""
    return subprocess.run(
        ["nsenter", f"--net=/run/netns/{lab.client}", "--", "bash", "-euo", "pipefail", "-c", script],
        cwd=lab.directory, env={**os.environ, **variables}, capture_output=True, text=True, timeout=120, check=False)


@contextlib.contextmanager
def process(node: Node, *command: str) -> Iterator[subprocess.Popen]:
    inside = ["nsenter", f"--net=/run/netns/{node.namespace}", "--", *command]
    child = subprocess.Popen(inside, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        yield child
    finally:
        child.kill()
        child.wait()


def on_node(lab: Lab, script: str, **variables: str) -> subprocess.CompletedProcess:
    """Runs a script in the lab's folder, where `bramble` reaches the first node."""
    node = lab.nodes[0]
    function = f'bramble() {{ nsenter --net=/run/netns/{node.namespace} {BRAMBLE} "$@" --config n1/bramble.toml; }}\n'
    return shell(lab, function + script, **variables)


def as_member(node: Node, *arguments: str) -> subprocess.CompletedProcess:
    """Runs a command as a user who isn't root."""
    command = node.command(*arguments, "--socket", node.socket_path, through=MEMBER)
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, check=False)
