"""A small clone of the project. Its Makefile and image/dist are real, and stand-ins replace the long builds."""

import shutil
import subprocess
from pathlib import Path

PROJECT = Path(__file__).resolve().parents[2]
STAND_INS = Path(__file__).resolve().parent / "stand_ins"
PINS = """{"pins": [{"identity": "swift-nio", "location": "https://git.example/nio", "state": {"version": "2.9.0"}}]}"""


class Checkout:
    """A repository at version 0.1.0 without tags, and a home folder for the person who builds it."""

    def __init__(self, folder: Path, builds_image: bool = False) -> None:
        self.path, self.home = folder / "bramble", folder / "home"
        self.dist = self.path / ".build/dist"
        self.home.mkdir()
        self.variables = {"HOME": str(self.home), "PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LANG": "C.UTF-8"}
        self.write(self.home / ".gitconfig", "[user]\nname = Ann\nemail = ann@example.org\n")
        for name in ("image", "overlays"):
            shutil.copytree(PROJECT / name, self.path / name, symlinks=True)
        shutil.copy(PROJECT / ".gitignore", self.path)
        # The tests need neither sudo nor Swift.
        makefile = (PROJECT / "Makefile").read_text(encoding="utf-8")
        self.write("Makefile", "override AS_ROOT :=\nSWIFT := true\n" + makefile)
        self.write("Package.resolved", PINS)
        for name in (".ci/setup", ".ci/build", "image/cross/make"):
            self.write(name, "#!/bin/sh\n").chmod(0o755)
        # A suite fails if FAILING names it with the architecture.
        suites = '#!/bin/sh\nfor suite; do [ "$suite $ARCH" != "$FAILING" ] || exit 1; done\n'
        self.write("Tests/run", suites).chmod(0o755)
        shutil.copy(STAND_INS / "deb", self.path / "image/deb/make")
        shutil.copy(STAND_INS / "engines", self.path / "image/engines/make")
        if not builds_image:
            shutil.copy(STAND_INS / "card", self.path / "image/card/make")
        self.run("git init --quiet --initial-branch=main")
        self.commit("0.1.0")

    def write(self, name: str | Path, text: str) -> Path:
        path = self.path / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
        return path

    def commit(self, version: str) -> None:
        """Adds a commit in which the program has this version."""
        self.write("Sources/Admin/ControlAPI/Version.swift", f'    public static let current = "{version}"\n')
        self.run("git add --all; git commit --quiet --allow-empty --message=Change")

    def try_to(self, commands: str, **variables: str) -> tuple[int, str]:
        """Runs commands until one fails. Returns the status and the output."""
        done = subprocess.run(
            ["bash", "-eo", "pipefail", "-c", commands],
            cwd=self.path,
            env=self.variables | variables,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        return done.returncode, done.stdout

    def run(self, commands: str, **variables: str) -> str:
        """The same for commands that must succeed. Returns the output."""
        status, output = self.try_to(commands, **variables)
        assert status == 0, f"{commands}\nended with {status}:\n{output}"
        return output

    def has_built(self) -> bool:
        """Whether one of the long builds has run."""
        return (self.path / ".build/arm64").exists()
