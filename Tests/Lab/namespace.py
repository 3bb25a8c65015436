"""Network namespaces: made and entered.

A thread can be in another namespace than the rest of its process, and a socket stays in the namespace in which it was
made. So sockets are made in a short-lived thread, and no helper process is needed.
"""

import ctypes
import os
import socket
import subprocess
import threading
from collections.abc import Callable
from typing import TypeVar

Result = TypeVar("Result")
CLONE_NEWNET = 0x40000000
_libc = ctypes.CDLL(None, use_errno=True)


def ip(*arguments: str, inside: str | None = None) -> str:
    """Runs iproute2's `ip`, and answers what it printed."""
    return _run("ip", *(["-n", inside] if inside else []), *arguments)


def ip_batch(namespace: str, *commands: str) -> None:
    """Runs several `ip` commands in one process."""
    _run("ip", "-n", namespace, "-batch", "-", typed="\n".join(commands) + "\n")


def bridge(*arguments: str, inside: str) -> str:
    """Runs iproute2's `bridge`."""
    return _run("bridge", "-n", inside, *arguments)


def _run(*command: str, typed: str | None = None) -> str:
    # In a session of its own: a Ctrl-C at the terminal is for the program that uses the lab, and would end `ip` half-way.
    done = subprocess.run(command, input=typed, capture_output=True, text=True, check=False, start_new_session=True)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(command)}: {(done.stderr or done.stdout).strip()}")
    return done.stdout


def enter(namespace: str) -> None:
    """Moves the calling thread into a namespace."""
    handle = os.open(f"/run/netns/{namespace}", os.O_RDONLY | os.O_CLOEXEC)
    try:
        if _libc.setns(handle, CLONE_NEWNET) != 0:
            error = ctypes.get_errno()
            raise OSError(error, f"setns {namespace}: {os.strerror(error)}")
    finally:
        os.close(handle)


def within(namespace: str, work: Callable[[], Result]) -> Result:
    """Does some work in a namespace, in a thread that ends with it."""
    results: list[Result] = []
    errors: list[BaseException] = []

    def thread() -> None:
        try:
            enter(namespace)
            results.append(work())
        except BaseException as error:  # handed to the caller below
            errors.append(error)

    worker = threading.Thread(target=thread)
    worker.start()
    worker.join()
    if errors:
        raise errors[0]
    return results[0]


def socket_in(namespace: str, family: int, kind: int, protocol: int = 0) -> socket.socket:
    """Makes a socket that lives in a namespace."""
    return within(namespace, lambda: socket.socket(family, kind, protocol))


def firewall(node, *rules: str) -> None:
    """Lets a node's kernel drop what the rules say; none opens it again."""
    inside = ["nsenter", f"--net=/run/netns/{node.namespace}", "--", "nft"]
    subprocess.run([*inside, "delete", "table", "inet", "wall"], capture_output=True, check=False, timeout=30)
    if rules:
        chains = [f"chain {hook} {{\ntype filter hook {hook} priority 0;\n" + "\n".join(rules) + "\n}\n"
                  for hook in ("input", "output")]
        chain = "table inet wall {\n" + "".join(chains) + "}\n"
        subprocess.run([*inside, "-f", "-"], input=chain, text=True, capture_output=True, check=True, timeout=30)
