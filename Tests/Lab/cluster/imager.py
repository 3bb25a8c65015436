"""The files of Raspberry Pi Imager, and the step that takes them from a card at boot."""

import os
import shutil
import subprocess
from pathlib import Path

from node import BRAMBLE, PROJECT

FIXTURES = Path(PROJECT, "Tests/Features/CardsTests/Fixtures")
NAME, PASSWORD, WIFI_PASSPHRASE = "orchard", "plums in october", "correct horse battery"
WIFI_KEY = "de443b92491739a98bf1b606463fb70af597738156efed414e693d37bb0f1ff6"
TAKE_IMAGER = f"{PROJECT}/overlays/rootfs/usr/lib/bramble/take-imager"

# Wraps each program with which the script writes. From call number CUT on, none does anything, as after a power cut.
# That call itself is torn if it writes a file. Nothing is synced, because that would flush this machine's whole disk.
SHIM = """#!/bin/bash
name=${0##*/} calls=$(($(<"$CALLS") + 1))
echo $calls >"$CALLS"
PATH=${PATH#*:}
if ((CUT && calls == CUT)); then
    for word; do [[ $name$word != ddof=* ]] || printf torn 1<>"${word#of=}"; done
    [[ $name != shred ]] || head -c 40 /dev/zero 1<>"${*: -1}"
fi
if ((CUT && calls >= CUT)) || [[ $name == "$BROKEN" ]]; then exit 1; fi
[[ $name == sync ]] || exec "$name" "$@"
"""
WRITERS = ("bramble", "dd", "install", "ln", "mount", "mv", "rm", "shred", "sync", "truncate")


def written_by(version: str) -> dict[str, str]:
    """The files that a version of Imager writes, by name."""
    return {path.name: path.read_text(encoding="utf-8") for path in (FIXTURES / version).iterdir()}


class Card:
    """A card's two partitions, as folders."""

    def __init__(self, directory: str | Path, files: dict[str, str]) -> None:
        self.directory = Path(directory, "card")
        self.boot, self.data = self.directory / "boot", self.directory / "data"
        for folder in ("boot", "data/bramble", "mounted", "shims", "bin"):
            (self.directory / folder).mkdir(parents=True)
        shutil.copy(f"{PROJECT}/overlays/bootfs/bramble.toml", self.boot)
        self.write(files)
        (self.directory / "bin/bramble").symlink_to(os.path.abspath(BRAMBLE))
        for name in WRITERS:
            (self.directory / "shims" / name).write_text(SHIM, encoding="ascii")
            (self.directory / "shims" / name).chmod(0o755)

    def write(self, files: dict[str, str]) -> None:
        """Puts files on the boot partition."""
        for name, text in files.items():
            (self.boot / name).write_text(text, encoding="utf-8")

    def files(self) -> dict[str, str]:
        """Everything on both partitions, by path."""
        paths = [path for folder in (self.boot, self.data) for path in folder.rglob("*") if path.is_file()]
        return {str(path.relative_to(self.directory)): path.read_text(encoding="utf-8") for path in paths}

    @property
    def calls(self) -> int:
        """How many writing programs the last boot has called."""
        return int((self.directory / "calls").read_text(encoding="ascii"))

    def start(self, cut: int = 0, broken: str = "") -> str:
        """Runs the step with a read-only boot partition, and returns the notice for the owner.

        The power fails at call number `cut`, and the program `broken` always fails."""
        script = f"""mount -t tmpfs card mounted; cp -r boot/. mounted; mount -o remount,ro mounted
            mount -t tmpfs notices /run; echo 0 >calls
            PATH="$PWD/shims:$PWD/bin:$PATH" {TAKE_IMAGER} "$PWD/mounted" "$PWD/data" >&2 || [ $CUT != 0 ]
            [ $CUT != 0 ] || [ ! -w mounted ]; rm boot/*; cp -r mounted/. boot
            cat /run/bramble-notices/* 2>/dev/null || true"""
        environment = os.environ | {"CUT": str(cut), "BROKEN": broken, "CALLS": str(self.directory / "calls")}
        done = subprocess.run(["unshare", "--mount", "sh", "-ec", script], cwd=self.directory, env=environment,
                              capture_output=True, text=True, timeout=120, check=False)
        assert done.returncode == 0, done.stderr
        assert not any(secret in done.stderr for secret in (WIFI_KEY, WIFI_PASSPHRASE, PASSWORD, "$y$", "$5$"))
        return done.stdout
