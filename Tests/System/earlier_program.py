"""Turns a machine into a node of an earlier commit. BRAMBLE_OLD names that program."""

import os
import re
import shutil
import subprocess

import pytest
from machine import Machine
from node import BRAMBLE_OLD

needs_earlier_program = pytest.mark.skipif(not BRAMBLE_OLD, reason="BRAMBLE_OLD names no program of commit 3ce8ddad")


def install_earlier_program(machine: Machine) -> None:
    """Also copies the libraries that the machine lacks: the program may have been built for another Debian."""
    os.remove(machine.path("/usr/bin/bramble"))
    shutil.copy(BRAMBLE_OLD, machine.path("/usr/bin/bramble"))
    present = set(machine.run("/sbin/ldconfig", "--print-cache", check=True).stdout.split())
    for name, path in re.findall(r"(\S+) => (/\S+)", subprocess.check_output(["ldd", BRAMBLE_OLD], text=True)):
        if name not in present:
            shutil.copy(path, machine.path(f"/usr/lib/{name}"))
    machine.run("bramble", "--version", check=True)
