"""The counter of instructions, with a program whose count is known."""

import shutil
import subprocess

import pytest
from bench.instructions import QEMU, InstructionCounter

# One instruction, 1,000 times two, and three to exit.
PROGRAM = """
.global _start
_start: mov x1, 1000
again:  subs x1, x1, 1
        b.ne again
        mov x0, 0
        mov x8, 93
        svc 0
"""


@pytest.mark.skipif(not shutil.which(QEMU), reason="the package qemu-user is missing (make setup-bench)")
def test_a_loop_is_counted_exactly(tmp_path):
    program = tmp_path / "program"
    options = ["--target=aarch64-linux-gnu", "-fuse-ld=lld", "-nostdlib", "-static", "-x", "assembler"]
    subprocess.run(["clang", *options, "-o", program, "-"], input=PROGRAM, text=True, check=True)
    counter = InstructionCounter(str(tmp_path))
    subprocess.run([shutil.which(QEMU), program], env=counter.variables, check=True)
    assert [count for count in counter.read() if count] == [2004]
