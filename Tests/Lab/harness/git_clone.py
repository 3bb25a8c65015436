"""A git clone that pushes a site to a node."""

import os
import subprocess
from pathlib import Path

from node import BRAMBLE, PROJECT, Node

SCRIPTS = os.path.join(PROJECT, "overlays/rootfs/usr/lib/bramble")
ENVIRONMENT = {
    "PATH": f"{os.path.dirname(BRAMBLE)}:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/nonexistent", "LANG": "C.UTF-8",
    "GIT_CONFIG_NOSYSTEM": "1", "GIT_AUTHOR_NAME": "Ada", "GIT_AUTHOR_EMAIL": "ada@example.org",
    "GIT_COMMITTER_NAME": "Ada", "GIT_COMMITTER_EMAIL": "ada@example.org"}


class Clone:
    """The folder of somebody who has a site in git, and pushes it to a node."""

    def __init__(self, node: Node, branch: str = "main") -> None:
        self.node = node
        self.folder = Path(node.lab.directory, f"clone-{node.name}-{branch}")
        self.repository = os.path.join(node.directory, "site.git")
        self.environment = dict(ENVIRONMENT)
        if not os.path.exists(self.repository):
            subprocess.run([f"{SCRIPTS}/make-repository", self.repository], env=ENVIRONMENT, check=True)
            hook = Path(self.repository, "hooks/pre-receive")
            hook.write_text(f"{hook.read_text().rstrip()} --config {node.config_path}\n")
        self.git("init", "--quiet", f"--initial-branch={branch}", str(self.folder), inside=False)
        self.git("remote", "add", "pi", self.repository)

    def git(self, *arguments: str, inside: bool = True) -> subprocess.CompletedProcess:
        where = ["-C", str(self.folder)] if inside else []
        return subprocess.run(["git", *where, *arguments], env=self.environment, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=120, check=False)

    def commit(self, files: dict[str, str]) -> str:
        """Commits files with these texts; answers the commit's short name."""
        for name, text in files.items():
            path = self.folder / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        self.git("add", "--all")
        done = self.git("commit", "--quiet", "--allow-empty", "--message=A change")
        assert done.returncode == 0, done.stdout + done.stderr
        return self.git("rev-parse", "--short=7", "HEAD").stdout.strip()

    def push(self, *arguments: str) -> str:
        """Pushes, which must do; answers what people see."""
        done = self.git("push", "pi", *arguments)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stderr

    def fail(self, *arguments: str) -> str:
        """Pushes, which must be refused."""
        done = self.git("push", "pi", *arguments)
        assert done.returncode != 0 and "pre-receive hook declined" in done.stderr, done.stdout + done.stderr
        return done.stderr

    def taken(self, branch: str = "main") -> str:
        """What the node's repository has of a branch."""
        return self.git("ls-remote", "pi", f"refs/heads/{branch}").stdout[:7]
