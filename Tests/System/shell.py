"""A root shell in a computer that QEMU plays, on a line that is no terminal: nothing there echoes, colours or resets.

The guest has it from a unit that its systemd is handed on the kernel's command line (systemd-debug-generator(8)); nothing
of it is on the card.
"""

import base64
import codecs
import contextlib
import itertools
import socket
import time

from node import NoAnswer

UNIT = """[Unit]
DefaultDependencies=no
[Service]
Environment=SYSTEMD_COLORS=0 SYSTEMD_PAGER=cat PAGER=cat TERM=dumb HOME=/root
ExecStart=/bin/sh -c 'until [ -c {line} ]; do sleep 0.2; done; {prepare} exec /bin/bash 0<>{line} 1>&0 2>/dev/null'
Restart=always
RestartSec=0.5
"""
# The bytes that stand for themselves in bash's $'…'.
PLAIN = set(range(0x20, 0x7F)) - set(b"'\\")


def command_line(line: str, prepare: str = "") -> str:
    """What the kernel is to be told, for a shell on this device of the guest's."""
    unit = base64.b64encode(UNIT.format(line=line, prepare=prepare).encode()).decode()
    return f"systemd.set_credential_binary=systemd.extra-unit.bench-shell.service:{unit} systemd.wants=bench-shell.service"


class LineEnded(NoAnswer, AssertionError):
    """The guest is off, or has restarted."""


class Shell:
    """The near end of it."""

    def __init__(self, path: str):
        self.path = path
        self.line: socket.socket | None = None
        self._held: socket.socket | None = None
        self.heard = ""
        self._count = itertools.count(1)
        # A letter may come in two pieces.
        self._letters = codecs.getincrementaldecoder("utf-8")("replace")

    def connect(self) -> None:
        """Takes the line up; what was heard before is forgotten."""
        if self.line:
            self.line.close()
        self.line, self._held = self._held or self._open(), None
        self.heard = ""

    def hold(self) -> None:
        """Connects to a restarted guest from another thread, for the next command. Without a peer, the guest's shell
        reads end-of-file again and again, and systemd gives it up."""
        self._held = self._open()

    def _open(self) -> socket.socket:
        line = socket.socket(socket.AF_UNIX)
        line.connect(self.path)
        return line

    def close(self) -> None:
        for line in filter(None, (self.line, self._held)):
            line.close()
        self.line = self._held = None

    def is_there(self, timeout: float = 5) -> bool:
        """Whether somebody answers."""
        try:
            self.run("true", timeout)
            return True
        except AssertionError:
            return False

    def run(self, command: str, timeout: float = 60) -> str:
        """Runs a command, and answers what it printed, errors included."""
        mark = f"@@{next(self._count)}@@"
        # Only builtins: a fork takes tenths of a second under emulation, and commands that have timed out still run.
        script = "".join(f"\\x{byte:02x}" if byte not in PLAIN else chr(byte) for byte in command.encode())
        # The mark is put together there: a line that echoes would show the command, never the mark.
        self._send(f"eval $'{script}' </dev/null 2>&1; echo; echo '{mark[:-1]}''@'\n".encode())
        return self._until(mark, timeout, command).strip()

    def _send(self, data: bytes) -> None:
        """After a restart, the line belongs to another QEMU."""
        with contextlib.suppress(OSError):
            if self.line:
                self.line.sendall(data)
                return
        try:
            if self.line and not self._held:
                raise ConnectionError("it has ended")
            self.connect()
            self.line.sendall(data)
        except OSError as error:
            raise LineEnded(f"the guest has no line: {error}") from None

    def _until(self, mark: str, timeout: float, command: str) -> str:
        end = time.monotonic() + timeout
        while mark not in self.heard:
            left = end - time.monotonic()
            if left <= 0:
                raise AssertionError(f"{command!r} has not ended in {timeout:g} s; so far:\n{self.heard[-2000:]}")
            self.line.settimeout(min(left, 1))
            try:
                data = self.line.recv(65536)
            except TimeoutError:
                continue
            except ConnectionResetError:
                data = b""
            if not data:
                raise LineEnded("the guest's line has ended")
            self.heard += self._letters.decode(data).replace("\r", "")
        before, _, self.heard = self.heard.partition(mark)
        # A mark of a command that was given up.
        return before.rpartition("@@\n")[2] if "@@\n" in before else before
