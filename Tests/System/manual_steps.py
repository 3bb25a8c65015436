"""Steps that several tests of the manual's publishing instructions take."""

import sys
from pathlib import Path

from computer import Computer
from machine import Machine
from node import PROJECT

sys.path.append(f"{PROJECT}/Tests/Manual")
from blocks import block  # noqa: E402
from pages import Page  # noqa: E402


def page(name: str) -> Page:
    return Page(next(Path(PROJECT, "docs").rglob(name)))


def has(machine: Machine, path: str, words: bytes) -> bool:
    answer = machine.lab.http(path, address=machine.address)
    return answer.status == 200 and words in answer.body


def write(path: Path, title: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"<title>{title}</title>", encoding="utf-8")


def make_user(computer: Computer, name: str) -> None:
    """An ordinary user, who has done what the page on commands says."""
    computer.machine.run("useradd", "--create-home", "--shell", "/bin/bash", name, check=True)
    computer.let_in(name, f"/home/{name}")
    join = block("commands.md", "usermod")
    computer.machine.run("env", f"USER={name}", "sh", "-ec", join, check=True)
