"""The reader's own computer: a terminal on a lab's client, at which blocks of the manual are run."""

import shlex
import time
from pathlib import Path

from lab import FLOATING, Lab
from terminal import COLOUR, Terminal

# Seconds, many times what the longest block takes.
LONGEST = 240


class Pc:
    """Runs commands in `folder`, which is also the home of the user ann. It can only reach the lab."""

    def __init__(self, lab: Lab, folder: Path) -> None:
        self.lab = lab
        self.folder = folder
        self.variables = {"HOME": str(folder), "USER": "ann", "LANG": "C.UTF-8", "TERM": "xterm", "PAGER": "cat"}
        self.variables["PATH"] = f"{folder}/bin:/usr/sbin:/usr/bin:/sbin:/bin"
        # The tests are root already.
        self.write("bin/sudo", '#!/bin/sh\nexec "$@"\n').chmod(0o755)
        # Paths of the system, and what the commands see there instead.
        self.mounts = {"/etc/hosts": self.write("hosts", f"127.0.0.1 localhost\n{FLOATING} bramble.local\n")}

    def write(self, name: str, text: str) -> Path:
        """Writes a file below the folder."""
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
        return path

    def try_to(self, commands: str, answers: dict[str, str] | None = None) -> tuple[int, str]:
        """Runs commands until one fails, and types each answer at its prompt. Returns the status and the output."""
        mounts = "".join(f"mount --bind {shlex.quote(str(ours))} {path}\n" for path, ours in self.mounts.items())
        command = [
            *("nsenter", f"--net=/run/netns/{self.lab.client}", "unshare", "--mount", "--propagation=private"),
            *("sh", "-ec", mounts + 'exec "$@"', "mounts"),
            *("env", "--ignore-environment", *(f"{name}={value}" for name, value in self.variables.items())),
            *("bash", "-e", "-o", "pipefail", "-c", commands),
        ]
        end = time.monotonic() + LONGEST
        with Terminal(command, columns=200, directory=str(self.folder)) as terminal:
            for prompt, answer in (answers or {}).items():
                while prompt not in terminal.output:
                    is_running = terminal.process.poll() is None and time.monotonic() < end
                    terminal.read()
                    assert is_running or prompt in terminal.output, f"never asked: {prompt}\n{terminal.end()}"
                terminal.type(answer + "\n")
            status = terminal.wait(LONGEST)
            terminal.read()
            return status, COLOUR.sub("", terminal.output).replace("\r", "")

    def paste(self, commands: str, answers: dict[str, str] | None = None) -> str:
        """The same for commands that must succeed. Returns the output."""
        status, output = self.try_to(commands, answers)
        assert status == 0, f"{commands}\nended with {status}:\n{output}"
        return output
