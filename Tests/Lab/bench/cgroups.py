"""Limits for a process, with either version of control groups."""

import contextlib
from collections.abc import Iterator
from pathlib import Path

from bench.children import HarnessError

ROOT = Path("/sys/fs/cgroup")


@contextlib.contextmanager
def limited(name: str, pid: int, controller: str, old: dict[str, str], new: dict[str, str]) -> Iterator[None]:
    """Puts a process into a new group. `old` has the files for version 1, and `new` those for version 2."""
    folder, limits = (ROOT / controller / name, old) if (ROOT / controller).is_dir() else (ROOT / name, new)
    try:
        folder.mkdir()
        for file, value in {**limits, "cgroup.procs": str(pid)}.items():
            (folder / file).write_text(value, "ascii")
    except OSError as error:
        raise HarnessError(f"this machine can't limit a process ({controller}): {error}") from error
    try:
        yield
    finally:
        with contextlib.suppress(OSError):
            (folder.parent / "cgroup.procs").write_text(str(pid), "ascii")
        folder.rmdir()
