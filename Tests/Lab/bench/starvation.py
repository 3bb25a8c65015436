"""A node whose memory is short and whose card is slow."""

import contextlib
import os
import re
from collections.abc import Iterator
from pathlib import Path

from bench import cgroups
from node import Node

READS_PER_SECOND = 10


def drop_cache(path: str) -> None:
    """Drops all pages of a file that aren't mapped, as the kernel does when memory is short."""
    with open(path, "rb") as file:
        os.fsync(file.fileno())
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def drop_code(node: Node) -> None:
    """Drops the cache of the daemon's program and libraries."""
    for path in set(re.findall(r" r-xp .* (/\S+)\n", Path(f"/proc/{node.pid}/maps").read_text("utf-8"))):
        drop_cache(path)


@contextlib.contextmanager
def starved(node: Node) -> Iterator[None]:
    """Drops the daemon's cached code, and limits its reads from the disk that has the program."""
    device = os.stat(node.program).st_dev
    folder = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}").resolve()
    disk = ((folder.parent if (folder / "partition").exists() else folder) / "dev").read_text("ascii").strip()
    old = {"blkio.throttle.read_iops_device": f"{disk} {READS_PER_SECOND}"}
    with cgroups.limited(node.namespace, node.pid, "blkio", old, {"io.max": f"{disk} riops={READS_PER_SECOND}"}):
        drop_code(node)
        yield
