"""Somebody who follows the manual, with a PC and a machine as their Pi. They log in to it with SSH."""

import os
import shlex
import sys
from pathlib import Path

from computer import Computer
from machine import Machine
from node import PROJECT

sys.path.append(os.path.join(PROJECT, "Tests", "Manual"))

from blocks import block  # noqa: E402
from built_project import add_build, on_image  # noqa: E402
from pc import Pc  # noqa: E402

__all__ = ["Pc", "Reader", "add_build", "block", "on_image"]


class Reader(Pc):
    """`paste` runs commands on the PC, `on_pi` on the Pi. As on Raspberry Pi OS, the user pi may use sudo."""

    def __init__(self, machine: Machine, folder: Path) -> None:
        super().__init__(machine.lab, folder)
        self.machine = machine
        assert os.path.exists(machine.path("/etc/sudoers")), "the machines lack sudo: see Tests/System/root"
        machine.run("useradd", "--create-home", "--shell", "/bin/bash", "pi", check=True)
        self.write_on_pi("/etc/sudoers.d/pi", "pi ALL=(ALL) NOPASSWD: ALL\nDefaults !fqdn\n")
        Computer(folder, machine).let_in("pi", "/home/pi")
        self.mounts["/etc/ssh/ssh_config"] = folder / "ssh_config"

    def try_on_pi(self, commands: str, answers: dict[str, str] | None = None, user: str = "pi") -> tuple[int, str]:
        """Logs in, and runs commands in the user's home. Returns the status and the output."""
        return self.try_to(self._over_ssh(commands, user), answers)

    def on_pi(self, commands: str, answers: dict[str, str] | None = None, user: str = "pi") -> str:
        """The same for commands that must succeed. Returns the output."""
        return self.paste(self._over_ssh(commands, user), answers)

    @staticmethod
    def _over_ssh(commands: str, user: str) -> str:
        return shlex.join(["ssh", "-t", f"{user}@oak.local", shlex.join(["bash", "-eo", "pipefail", "-c", commands])])

    def write_on_pi(self, name: str, text: str) -> None:
        """Writes a file on the Pi. A relative path is in pi's home, and the file belongs to pi."""
        path = Path(self.machine.path(os.path.join("/home/pi", name)))
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
        self.machine.run("chown", "-R", "pi:", "/home/pi", check=True)

    def add_settings(self, text: str) -> None:
        """Appends to the Pi's bramble.toml."""
        with open(self.machine.path("/etc/bramble/bramble.toml"), "a", encoding="utf-8") as file:
            file.write("\n" + text)

    def sees(self, words: str, path: str = "/", headers: dict[str, str] | None = None) -> bool:
        """Whether a page at the floating address has these words."""
        answer = self.lab.http(path, headers=headers)
        return answer.status == 200 and words.encode() in answer.body
