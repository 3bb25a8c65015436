"""Counts the instructions that each thread of an arm64 program executes, with a plugin for qemu-user."""

import array
import re
import subprocess
from pathlib import Path

# The static build can't load plugins.
QEMU = "qemu-aarch64"
MAX_THREADS = 512


class InstructionCounter:
    """Builds the plugin in `folder`. QEMU loads it if it has `variables` in its environment."""

    def __init__(self, folder: str) -> None:
        self._file, plugin = Path(folder, "instructions"), f"{folder}/count_instructions.so"
        self._file.write_bytes(bytes(8 * MAX_THREADS))
        major = int(re.findall(r"\d+(?=\.)", subprocess.check_output([QEMU, "--version"], text=True))[0])
        source = Path(__file__).with_name("count_instructions.c")
        version = f"-DAPI_VERSION={1 if major < 9 else 2}"
        subprocess.run(["clang", "-O2", "-shared", "-fPIC", version, "-o", plugin, source], check=True)
        self.variables = {"QEMU": QEMU, "QEMU_PLUGIN": plugin, "INSTRUCTION_COUNTS": str(self._file)}

    def read(self) -> list[int]:
        """The instructions so far, by thread."""
        return array.array("Q", self._file.read_bytes()).tolist()
