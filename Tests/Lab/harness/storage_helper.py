"""The real storage helper for a node of a lab, started by a socket, with a folder in place of the machine's root.

It sees only the sticks that a test plugs in, which are loop devices. Its `systemctl` only records its arguments.
"""

import contextlib
import os
import socket
import subprocess
import time
from collections.abc import Iterator

from node import PROJECT, Node

SCRIPT = os.path.join(PROJECT, "overlays/rootfs/usr/lib/bramble/storage")
STATUS_SIZE = 512


def _run(*command: str) -> str:
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()


class Stick:
    """A loop device with a file system on it. Use it in a `with` statement."""

    def __init__(self, path: str, kind: str = "ext4", megabytes: int = 32, label: str = "STICK") -> None:
        self.path = path
        with open(path, "wb") as image:
            image.truncate(megabytes << 20)
        options = {"ext4": ["-q", "-m", "0", "-L", label], "vfat": ["-n", label], "exfat": ["-L", label]}
        if kind:
            _run(f"mkfs.{kind}", *options[kind], path)
        self.device = _run("losetup", "--find", "--show", "--partscan", path)

    def __enter__(self) -> "Stick":
        return self

    def __exit__(self, *_: object) -> None:
        _run("losetup", "--detach", self.device)

    @contextlib.contextmanager
    def on_a_pc(self, partition: str = "") -> Iterator[str]:
        """Mounts the stick, and yields the folder.

        The mount is private. Otherwise, other tests' new mount namespaces would copy it, and keep the stick busy.
        """
        folder = self.path + ".mounted"
        os.makedirs(folder, exist_ok=True)
        script = 'mount "$0" "$1" && echo mounted && cat && umount "$1"'
        command = ["unshare", "--mount", "sh", "-c", script, self.device + partition, folder]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
            assert holder.stdout and holder.stdout.readline() == b"mounted\n"
            yield f"/proc/{holder.pid}/root{folder}"

    @contextlib.contextmanager
    def mounted(self, folder: str) -> Iterator[str]:
        """Mounts the stick where the helper sees it, and yields the folder."""
        os.makedirs(folder, exist_ok=True)
        _run("mount", self.device, folder)
        try:
            yield folder
        finally:
            _run("umount", folder)

    def names(self) -> list[str]:
        """The files in its top folder, sorted."""
        with self.on_a_pc() as folder:
            return sorted(set(os.listdir(folder)) - {"lost+found"})


class StorageHelper:
    """The helper of one node. Use it in a `with` statement, and start the node with `environment`."""

    def __init__(self, node: Node) -> None:
        self.root = os.path.join(node.directory, "root")
        self.path = os.path.join(node.directory, "storage")
        self.environment = {"BRAMBLE_STORAGE": self.path}
        for folder in ("usr/bin", "etc", "dev/disk/by-path", "run/bramble-apps", "var/lib"):
            os.makedirs(f"{self.root}/{folder}", exist_ok=True)
        with open(f"{self.root}/usr/bin/systemctl", "w") as program:
            program.write(f'#!/bin/sh\necho "$*" >>{self.root}/systemctl.log\n')
        os.chmod(program.name, 0o755)

    def __enter__(self) -> "StorageHelper":
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.path)
        listen = ["systemd-socket-activate", "--accept", "--inetd", f"--listen={self.path}"]
        self._service = subprocess.Popen(
            [*listen, f"--setenv=BRAMBLE_ROOT={self.root}", "unshare", "--mount", SCRIPT],
            env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin"},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        # The file appears at bind(), but connections are refused until listen().
        while not _run("ss", "-Hx", "state", "listening", "src", self.path) and self._service.poll() is None:
            time.sleep(0.01)
        return self

    def __exit__(self, *_: object) -> None:
        self._service.kill()
        self._service.wait()

    def state_of(self, app: str) -> str:
        """The path of an app's state folder, which need not exist."""
        return f"{self.root}/var/lib/private/bramble-app/{app}"

    def make_folder(self, path: str) -> str:
        """Makes a folder such as /srv/backups on this node, and returns its path for this process."""
        os.makedirs(self.root + path, exist_ok=True)
        return self.root + path

    def plug(self, stick: Stick) -> None:
        """Adds the link that udev makes for a USB disk."""
        os.symlink(stick.device, self._link(stick))

    def unplug(self, stick: Stick) -> None:
        """Removes that link."""
        os.unlink(self._link(stick))

    def systemctl_calls(self) -> list[str]:
        """The arguments of each call."""
        with contextlib.suppress(FileNotFoundError), open(f"{self.root}/systemctl.log") as log:
            return log.read().splitlines()
        return []

    def ask(self, line: str, data: bytes = b"") -> tuple[str, bytes]:
        """Sends a request as the daemon does, and returns the status and the payload."""
        response = b""
        with socket.socket(socket.AF_UNIX) as wire:
            wire.connect(self.path)
            with contextlib.suppress(ConnectionError):
                wire.sendall(line.encode() + b"\n" + data)
                wire.shutdown(socket.SHUT_WR)
            with contextlib.suppress(ConnectionResetError):
                while chunk := wire.recv(1 << 20):
                    response += chunk
        return response[-STATUS_SIZE:].decode().removeprefix("status ").strip(), response[:-STATUS_SIZE]

    def _link(self, stick: Stick) -> str:
        return f"{self.root}/dev/disk/by-path/platform-xhci-usb-0:{os.path.basename(stick.device)}:1.0-scsi-0:0:0:0"
