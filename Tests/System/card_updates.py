"""Updates for the tests of the card: bundles made from the image, a server for them, and the root helper's client.

A bundle has the image's root, which takes minutes to pack. What is different about its system is appended to its
initramfs, and copied over the root in memory at each start.
"""

import contextlib
import functools
import http.server
import json
import os
import re
import shutil
import subprocess
import threading
from collections.abc import Iterator
from dataclasses import dataclass
from hashlib import file_digest
from pathlib import Path

from cards import BOOT, image
from dhcp import SERVER
from firmware import BOOT_OFFSET
from guest import Bench, Guest
from namespace import within
from node import PROJECT

RECIPE = Path(PROJECT, "image", "card")
PORT = 8080
UNITS = "etc/systemd/system"
# initramfs-tools sources this file after each of its scripts.
APPLY_FILES = '[ ! -d /run/bramble-root/upper ] || cp -a /files/. "$rootmnt/"\n'
CLIENT = (
    'use IO::Socket::UNIX; my $helper = IO::Socket::UNIX->new("/run/bramble-update.sock") or die "$!\\n";'
    'print $helper "$ARGV[0]\\n"; print while <$helper>'
)


def deadline(seconds: int) -> dict[str, str]:
    """The files of a system whose trial ends so many seconds after its start."""
    return {f"{UNITS}/bramble-trial.timer.d/test.conf": f"[Timer]\nOnBootSec=\nOnBootSec={seconds}s\n"}


def without(unit: str) -> dict[str, str]:
    """The files of a system in which this unit never starts."""
    return {f"{UNITS}/{unit}.d/without.conf": "[Unit]\nConditionPathExists=/nowhere\n"}


@dataclass(frozen=True)
class Bundle:
    """A file in the workshop's folder."""

    path: Path
    version: str

    @property
    def url(self) -> str:
        return f"http://{SERVER}:{PORT}/{self.path.name}"

    @functools.cached_property
    def digest(self) -> str:
        with self.path.open("rb") as file:
            return file_digest(file, "sha256").hexdigest()


class Workshop:
    """Builds bundles with the project's script. It has its own key, so that no real card would take one of them."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.key = self.new_key("key")
        self.root = folder / "root.img"
        table = json.loads(subprocess.run(["sfdisk", "--json", image()], capture_output=True, check=True).stdout)
        root = table["partitiontable"]["partitions"][1]
        place = [f"skip={root['start'] * 512}", f"count={root['size'] * 512}", "iflag=skip_bytes,count_bytes"]
        subprocess.run(["dd", f"if={image()}", f"of={self.root}", "bs=4M", *place, "status=none"], check=True)
        subprocess.run(["mcopy", "-s", "-i", f"{image()}@@{BOOT_OFFSET}", "::/a", folder], check=True)
        self.version = re.findall(r"^version=(.*)", (folder / "a/system").read_text(), re.MULTILINE)[0]
        # A megabyte that is no file system: for refusals, and for a root that doesn't mount.
        self.junk = folder / "junk.img"
        self.junk.write_bytes(os.urandom(1 << 20))

    def new_key(self, name: str) -> Path:
        path = self.folder / f"{name}.pem"
        subprocess.run([RECIPE / "signing-key", "new", path], check=True, capture_output=True)
        return path

    def trusting(self, key: Path, also: Path | None = None) -> dict[str, str]:
        """The files of a system that trusts these keys."""
        environment = {**os.environ, "BRAMBLE_SIGNING_KEY": str(key), "BRAMBLE_ALSO_TRUST": str(also or "")}
        command = [str(RECIPE / "signing-key"), "trusted"]
        return {"etc/rauc/keyring.pem": subprocess.check_output(command, env=environment, text=True)}

    def boot_files(self, files: dict[str, str], system: dict[str, str]) -> Path:
        """The image's slot folder, with other `files` in the root and other values in `system`."""
        boot, extra = self.folder / "boot", self.folder / "extra"
        for folder in (boot, extra):
            shutil.rmtree(folder, ignore_errors=True)
        shutil.copytree(self.folder / "a", boot)
        named = {f"files/{name}": text for name, text in (self.trusting(self.key) | files).items()}
        for name, text in (named | {"conf/param.conf": APPLY_FILES}).items():
            (extra / name).parent.mkdir(parents=True, exist_ok=True)
            (extra / name).write_text(text, encoding="utf-8")
        pack = "chmod -R 755 . && find . -mindepth 1 | cpio --quiet --create --format=newc --owner=0:0"
        with (boot / "initramfs8").open("ab") as initramfs:
            initramfs.write(bytes(4 + -initramfs.tell() % 4) + subprocess.check_output(pack, shell=True, cwd=extra))
        values = dict(line.split("=", 1) for line in (boot / "system").read_text().splitlines()) | system
        (boot / "system").write_text("".join(f"{key}={value}\n" for key, value in values.items()))
        return boot

    def prepare(self, guest: Guest, files: dict[str, str] | None = None, **system: str) -> None:
        """Makes a new card trust the workshop's key."""
        boot = self.boot_files(files or {}, system)
        changed = [boot / "initramfs8", boot / "system"]
        subprocess.run(["mcopy", "-o", "-i", f"{guest.card}@@{BOOT_OFFSET}", *changed, "::/a/"], check=True)

    def bundle(
        self,
        version: str,
        files: dict[str, str] | None = None,
        root: Path | None = None,
        key: Path | None = None,
        **system: str,
    ) -> Bundle:
        """A signed bundle. Its version may begin with "+", and is then the image's with that appended."""
        version = self.version + version if version.startswith("+") else version
        path = self.folder / f"{len(list(self.folder.glob('*.raucb')))}.raucb"
        boot = self.boot_files(files or {}, {"version": version, **system})
        environment = {**os.environ, "BRAMBLE_SIGNING_KEY": str(key or self.key)}
        subprocess.run([RECIPE / "bundle", root or self.root, boot, path], env=environment, check=True)
        return Bundle(path, version)


@contextlib.contextmanager
def serving(folder: Path, bench: Bench) -> Iterator[list[str]]:
    """Serves a folder at the client's address, and yields the list of the paths that were asked for."""
    asked: list[str] = []

    class Handler(http.server.SimpleHTTPRequestHandler):
        def log_request(self, *_: object) -> None:
            asked.append(self.path)

    handler = functools.partial(Handler, directory=str(folder))
    with within(bench.client, lambda: http.server.ThreadingHTTPServer((SERVER, PORT), handler)) as server:
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        try:
            yield asked
        finally:
            server.shutdown()
            thread.join()


def helper_command(line: str, user: str = "bramble") -> str:
    """The shell command that sends a line to the root helper."""
    return f"setpriv --reuid={user} --regid=bramble --clear-groups perl -e '{CLIENT}' '{line}'"


def ask(guest: Guest, line: str) -> str:
    """The helper's response to the daemon's user."""
    return guest.run(helper_command(line), 3 * BOOT)


def slots(guest: Guest) -> dict[str, str]:
    """The helper's status."""
    *lines, last = ask(guest, "status").splitlines()
    assert last == "ok", last
    return dict(line.split(" ", 1) for line in lines)


def deliver(guest: Guest, bundle: Bundle) -> str:
    """Puts a bundle where the daemon would, and returns its digest."""
    guest.lab.wait_until(guest.addresses, "it has an address", BOOT)
    path = f"/var/lib/bramble/updates/{bundle.digest}.raucb"
    said = guest.run(
        f"install -d -o bramble /var/lib/bramble/updates; exec 3<>/dev/tcp/{SERVER}/{PORT}\n"
        f"printf 'GET /{bundle.path.name} HTTP/1.0\\r\\n\\r\\n' >&3\n"
        f'while read -r line <&3 && [ "${{#line}}" -gt 1 ]; do :; done\n'
        f"cat <&3 >{path}; chown bramble: {path}; sync; stat -c %s {path}",
        BOOT,
    )
    assert said == str(bundle.path.stat().st_size)
    return bundle.digest


def restart(guest: Guest, command: str, starts: int = 1) -> None:
    """Runs a command that restarts the guest, and waits until its firmware has run so often and it has booted."""
    expected = guest.starts + starts
    guest.run(f"({command}) >/run/restart.log 2>&1 &")
    guest.lab.wait_until(lambda: guest.failure or guest.starts >= expected, f"{guest.port} restarts", 2 * BOOT)
    guest.boot(BOOT)
    assert guest.starts == expected
