"""Puts a node's data folder on a small ext4 that can fill up, refuse writes and lose power."""

import contextlib
import os
import subprocess
import threading
from collections.abc import Iterator

from node import Node


class Ext4Disk:
    """A file system like a card's, mounted in the daemon's own namespace at each of its starts."""

    def __init__(self, node: Node, megabytes: int = 32) -> None:
        self.node, self.size, self.image = node, megabytes << 20, f"{node.directory}/data.img"
        os.makedirs(node.data_path, exist_ok=True)
        make = ["mkfs.ext4", "-q", "-b", "4096", "-m", "0", self.image, f"{megabytes}M"]
        subprocess.run(make, check=True, capture_output=True)
        script = f'mount -o loop,noatime,commit=30 "{self.image}" "$0" && exec "$@"'
        self.through = ("unshare", "--mount", "--propagation", "private", "sh", "-c", script, node.data_path)

    @property
    def path(self) -> str:
        """The data folder of the running daemon."""
        path = f"/proc/{self.node.pid}/root{self.node.data_path}"
        status = os.statvfs(path)
        assert status.f_blocks * status.f_frsize <= self.size, "the disk isn't mounted"
        return path

    def power_on(self) -> None:
        """Starts the daemon."""
        self.node.start(through=self.through)

    def cut_power(self) -> None:
        """Kills the daemon, and keeps only what has reached the block device."""
        self.node.hang()
        subprocess.run(["cp", self.image, f"{self.image}.cut"], check=True)
        self.node.kill()
        os.rename(f"{self.image}.cut", self.image)

    def set_writable(self, is_writable: bool) -> None:
        """Makes the data folder immutable, which lasts until this is undone."""
        subprocess.run(["chattr", "-i" if is_writable else "+i", self.path], check=True)

    @contextlib.contextmanager
    def filling(self) -> Iterator[None]:
        """Fills the disk as root, and keeps taking every block that becomes free."""
        file = os.open(f"{self.path}/filler", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        done = threading.Event()

        def fill() -> None:
            with contextlib.suppress(OSError):
                while True:
                    os.write(file, bytes(4096))

        def keep_filling() -> None:
            while not done.wait(0.005):
                fill()

        fill()
        os.fsync(file)
        fill()
        thread = threading.Thread(target=keep_filling)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()
            os.close(file)
