"""What a node uses, and whether that stays flat."""

import contextlib
import os
import statistics
from pathlib import Path
from typing import NamedTuple

from bench.processes import PAGE


class Usage(NamedTuple):
    """Memory and the data folder are in MB. `anonymous` is the memory without mapped files such as the code."""

    memory: float
    anonymous: float
    descriptors: float
    threads: float
    data: float
    files: float


# How much the last quarter of a run may be above the second. The event log grows to half a megabyte.
TOLERANCE = Usage(memory=3, anonymous=2, descriptors=8, threads=2, data=0.6, files=10)
# With fewer rounds, the list of releases and the history of settings are still filling after the first quarter.
MIN_SAMPLES = 80


def usage(pid: int, data: Path) -> Usage:
    """What a daemon with this data folder uses now."""
    sizes = []
    for folder, _, names in os.walk(data):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                sizes.append(os.lstat(f"{folder}/{name}").st_size)
    descriptors, threads = (len(os.listdir(f"/proc/{pid}/{name}")) for name in ("fd", "task"))
    resident, mapped = map(int, Path(f"/proc/{pid}/statm").read_text("ascii").split()[1:3])
    memory, anonymous = (pages * PAGE / 1e6 for pages in (resident, resident - mapped))
    return Usage(memory, anonymous, descriptors, threads, sum(sizes) / 1e6, len(sizes))


def quarters(samples: list[Usage]) -> list[Usage]:
    """The medians of each quarter of at least four samples."""
    parts = [samples[index * len(samples) // 4 : (index + 1) * len(samples) // 4] for index in range(4)]
    return [Usage(*map(statistics.median, zip(*part, strict=True))) for part in parts]


def growth(samples: list[Usage], threads: float = 0) -> list[str]:
    """What has grown by more than the tolerance. The first quarter, in which caches fill, doesn't count.

    A node starts more threads when it first runs the link to another home. `threads` is what such a node had early on.
    """
    _, early, _, late = quarters(samples)
    early = early._replace(threads=max(early.threads, threads))
    return [
        f"{name} grew from {before:.1f} to {after:.1f}"
        for name, before, after, allowed in zip(Usage._fields, early, late, TOLERANCE, strict=True)
        if after > before + allowed
    ]
