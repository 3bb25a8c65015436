"""Records what a guest writes to its card, and rebuilds the card as a power cut at any of those writes leaves it.

Killing QEMU loses nothing that the guest has sent. A real card also loses writes that weren't flushed, in any order.
The log has the format of Linux's dm-log-writes, which QEMU's `blklogwrites` filter produces.
"""

import os
import random
import struct
import subprocess
from bisect import bisect
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from firmware import Boot
from guest import Bench, Guest

SECTOR = 512
ENTRY = struct.Struct("<QQQQ")
FLUSH, DISCARD = 1, 4
PARTITION_STARTS = [mebibytes << 20 for mebibytes in (4, 516, 1540, 2564)]


@dataclass(frozen=True)
class Write:
    """One request to the card. Its data is at `position` in `log`. A flush has the size 0."""

    offset: int
    size: int
    log: Path
    position: int


def read_log(log: Path) -> Iterator[Write]:
    """The writes and flushes of one start. Discards are left out, because a card may ignore them."""
    with log.open("rb") as file:
        end, position = log.stat().st_size, SECTOR
        while position + SECTOR <= end:
            sector, count, flags, _ = ENTRY.unpack(os.pread(file.fileno(), ENTRY.size, position))
            position += SECTOR
            if flags & DISCARD:
                continue
            # The entry is incomplete if QEMU is still writing it.
            if not (count or flags & FLUSH) or position + count * SECTOR > end:
                return
            yield Write(sector * SECTOR, count * SECTOR, log, position)
            position += count * SECTOR


class Recording:
    """A folder with a card as it was before its first start, and one log for each start."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.base = folder / "base.img"

    def new_log(self, card: str) -> Path:
        if not self.base.exists():
            self.folder.mkdir(parents=True, exist_ok=True)
            subprocess.run(["cp", "--sparse=always", card, self.base], check=True)
        log = self.folder / f"{len(list(self.folder.glob('*.log'))):03}.log"
        log.touch()
        return log

    def writes(self) -> list[Write]:
        return [write for log in sorted(self.folder.glob("*.log")) for write in read_log(log)]

    def random_moment(self, span: range, chance: random.Random) -> int:
        """A number of requests, ending in `span`. Each partition is as likely as the others, and in it each interval
        between two flushes. Otherwise the bulk of the data would hide the few writes that select a slot."""
        partitions: dict[int, dict[int, list[int]]] = defaultdict(lambda: defaultdict(list))
        flushes = 0
        for index, write in zip(span, self.writes()[span.start : span.stop], strict=True):
            if write.size == 0:
                flushes += 1
            else:
                partitions[bisect(PARTITION_STARTS, write.offset)][flushes].append(index + 1)
        intervals = chance.choice(list(partitions.values()))
        return chance.choice(chance.choice(list(intervals.values())))

    def rebuild(self, card: str, count: int, chance: random.Random) -> None:
        """Writes the card as it is after `count` requests. Each one since the last flush may be lost or torn."""
        writes = self.writes()[:count]
        flushed = max((index for index, write in enumerate(writes) if write.size == 0), default=0)
        subprocess.run(["cp", "--sparse=always", self.base, card], check=True)
        with open(card, "r+b") as target:
            for index, write in enumerate(writes):
                size = write.size
                if index > flushed:
                    size = chance.choice([0, size, size, chance.randrange(0, size, SECTOR)])
                with write.log.open("rb") as log:
                    os.pwrite(target.fileno(), os.pread(log.fileno(), size, write.position), write.offset)


class RecordedGuest(Guest):
    """A guest whose writes go to its card and to its `recording`, which must be set before the first start."""

    recording: Recording

    def command(self, boot: Boot, memory: int) -> list[str]:
        log = self.recording.new_log(self.card)
        files = f"file.driver=file,file.filename={self.card},log.driver=file,log.filename={log}"
        self.drive = f"driver=blklogwrites,{files}"
        # A merged request can have IOV_MAX segments. With the log's header that's too many, and the write fails.
        return [*super().command(boot, memory), "-global", "virtio-blk-device.request-merging=off"]


class RecordedBench(Bench):
    """A lab of such guests."""

    guest_type = RecordedGuest
