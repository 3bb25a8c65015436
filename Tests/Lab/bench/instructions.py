"""Counts the instructions that each thread of a program executes, from qemu-user's log of translated blocks."""

import collections
import fcntl
import os
import re
import threading
import time

# `in_asm` lists a block when it is translated, and `exec` has a line each time it runs. Chained blocks would have none.
LOG_ITEMS = "in_asm,exec,nochain"
BLOCK = re.compile(rb"\nIN: .*\n0x([0-9a-f]+):.*\n((?:0x.*\n)*)")
RUN = re.compile(rb"Trace (\d+): \S+ \[\w+/(\w+)/")


class InstructionCounter:
    """Reads the log from a FIFO at `path`."""

    def __init__(self, path: str) -> None:
        os.mkfifo(path)
        self._sizes: dict[int, int] = {}
        # How often each thread has run each block; None while nothing is counted.
        self._runs: collections.Counter | None = None
        self._lock = threading.Lock()
        threading.Thread(target=self._read, args=(path,), daemon=True).start()

    def _read(self, path: str) -> None:
        rest = b""
        with open(path, "rb", buffering=0) as log:
            fcntl.fcntl(log, fcntl.F_SETPIPE_SZ, 1 << 20)
            while chunk := log.read(1 << 20):
                rest = self.feed(rest + chunk)
                # QEMU writes each line by itself, and waking this thread for each would slow it down.
                time.sleep(0.002)

    def feed(self, text: bytes) -> bytes:
        """Takes in the log up to its last run, because a block's listing may be incomplete. Returns the rest."""
        end = max(0, text.rfind(b"Trace "))
        with self._lock:
            for address, more in BLOCK.findall(text, 0, end):
                self._sizes[int(address, 16)] = 1 + more.count(b"\n")
            if self._runs is not None:
                self._runs.update(RUN.findall(text, 0, end))
        return text[end:]

    def start(self) -> None:
        """Starts counting."""
        with self._lock:
            self._runs = collections.Counter()

    def stop(self) -> collections.Counter:
        """Returns the instructions since `start`, by thread."""
        with self._lock:
            runs, self._runs = self._runs, None
            threads = collections.Counter()
            for (thread, address), count in runs.items():
                threads[int(thread)] += count * self._sizes[int(address, 16)]
        return threads
