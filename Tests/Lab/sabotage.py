"""Makes a part of a daemon fail or stand still from outside, with the daemon as it is."""

import ctypes
import os
import re

from node import Node
from spinning import ALL_THREADS, DETACH, INTERRUPT, SEIZE, ptrace, thread_called

# By their numbers in Linux's list of system calls, which are the same on all machines.
PIDFD_OPEN, PIDFD_GETFD = 434, 438


def _read(path: str) -> str:
    try:
        with open(path, encoding="utf-8") as file:
            return file.read()
    except OSError:  # it has ended
        return ""


def signal_what_it_waits_for(node: Node, name: str) -> bool:
    """Signals the event that ends the thread of this name, as only the daemon itself is meant to: of those that a thread waits
    for, the one that it numbers 0. Answers whether it waited: it may just have been busy."""
    # The number of the system call and its arguments, the first of which is the epoll instance.
    call = _read(f"/proc/{node.pid}/task/{thread_called(node.pid, name)}/syscall").split()
    if len(call) < 2 or not call[1].startswith("0x"):
        return False
    watched = re.findall(r"^tfd:\s*(\d+) .*data:\s*0 ", _read(f"/proc/{node.pid}/fdinfo/{int(call[1], 16)}"), re.MULTILINE)
    if len(watched) != 1:
        return False
    event = _copy(node.pid, int(watched[0]))
    os.write(event, (1).to_bytes(8, "little"))
    os.close(event)
    return True


def _copy(process: int, descriptor: int) -> int:
    """A descriptor of another process, as one of ours."""
    libc = ctypes.CDLL(None, use_errno=True)
    handle = libc.syscall(PIDFD_OPEN, process, 0)
    copy = libc.syscall(PIDFD_GETFD, handle, descriptor, 0)
    if copy < 0:
        raise OSError(ctypes.get_errno(), "take a descriptor of the daemon")
    os.close(handle)
    return copy


class StandingStill:
    """A daemon's thread of this name or ID does not run in a `with` statement, and all others do."""

    def __init__(self, node: Node, name: str | int):
        self._node = node
        self._thread = name if isinstance(name, int) else thread_called(node.pid, name)

    def __enter__(self) -> "StandingStill":
        ptrace(SEIZE, self._thread)
        ptrace(INTERRUPT, self._thread)
        os.waitpid(self._thread, ALL_THREADS)
        return self

    def __exit__(self, *_: object) -> None:
        if not self.has_ended():
            ptrace(DETACH, self._thread)

    def has_ended(self) -> bool:
        """Whether the daemon has ended, which it can't before who holds its thread has been told."""
        try:
            os.waitpid(self._thread, os.WNOHANG | ALL_THREADS)
        except ChildProcessError:
            pass
        return not self._node.running
