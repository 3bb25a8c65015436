"""Clusters that follow a repository, and a build whose runs a test can count and hold."""

import contextlib
import json
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from harness.cluster_settings import run
from harness.gitea import Repository
from harness.sandboxes import Sandboxes
from lab import Lab
from node import Node, toml

BUILD = ("--build", "sh build.sh", "--folder", "public", "--interval", "1s")


class Cluster:
    """The nodes of a lab, each with its sandboxes."""

    def __init__(self, lab: Lab, sandboxes: dict[Node, Sandboxes]) -> None:
        self.lab, self.sandboxes = lab, sandboxes

    def start(self, *nodes: Node, sections: str = "", **environment: str) -> None:
        """Starts these nodes, or all. `sections` is TOML that is appended to their files."""
        for node in nodes or self.lab.nodes:
            node.write_configuration(toml(node.configuration) + sections)
            node.start(write=False, environment=self.sandboxes[node].environment | environment)

    @property
    def node(self) -> Node:
        """A node that runs."""
        return next(node for node in self.lab.nodes if node.running)

    def run(self, *words: str, typed: str = "") -> subprocess.CompletedProcess[str]:
        """Runs a command on a running node."""
        return run(self.node, *words, typed=typed)

    def bramble(self, *words: str, typed: str = "") -> str:
        """Runs a command that must succeed, and returns its output."""
        done = self.run(*words, typed=typed)
        assert done.returncode == 0, f"{words}: {done.stdout}{done.stderr}\n{self.lab.describe()}"
        return done.stdout

    def source(self) -> dict[str, Any]:
        """The status of the only source; empty if there is none."""
        return dict((self.node.status().report.get("sources") or [{}])[0])

    def wait_state(self, state: str, commit: str = "") -> dict[str, Any]:
        """Waits until the source has this state, for this commit if one is given."""

        def reached() -> dict[str, Any]:
            source = self.source()
            known = source.get("commit", {}).get("id", "")
            return source if source.get("state") == state and known.startswith(commit[:7]) else {}

        return self.lab.wait_until(reached, f"the source is {state} {commit[:7]}", 150)

    def releases(self, *options: str) -> list[dict[str, Any]]:
        """The releases of a site, the current one first."""
        return list(json.loads(self.bramble("releases", "--json", *options)))

    def page(self, path: str = "/", host: str = "") -> str:
        """What a running node serves."""
        return self.lab.http(path, self.node.address, headers={"Host": host} if host else {}).body.decode()


@contextlib.contextmanager
def cluster_of(lab: Lab) -> Iterator[Cluster]:
    """Starts the sandboxes of a lab's nodes, but not the nodes."""
    with contextlib.ExitStack() as stack:
        yield Cluster(lab, {node: stack.enter_context(Sandboxes(node)) for node in lab.nodes})


class Builds:
    """Pushes commits whose `build.sh` notes each of its runs, and never makes the same site twice."""

    def __init__(self, repository: Repository) -> None:
        self.repository = repository
        folder = Path(repository.gitea.lab.directory, f"builds-{repository.name}")
        folder.mkdir()
        # While `gate` exists, builds wait.
        self.gate, self._runs = folder / "gate", folder / "runs"
        self._runs.touch()
        self._runs.chmod(0o666)

    def push(self, text: str, branch: str = "main", first: str = "", subject: str = "") -> str:
        """Pushes a commit whose page is `text`, and returns its ID. Its build runs the command `first`."""
        script = f"""echo {text} >> {self._runs}
while [ -e {self.gate} ]; do sleep 0.1; done
{first}
mkdir public && printf %s {text} > public/index.html && date +%s%N > public/time.txt
"""
        return self.repository.push({"build.sh": script}, subject or f"Say {text}", branch)

    @property
    def runs(self) -> list[str]:
        """The text of each build that has begun."""
        return self._runs.read_text(encoding="utf-8").split()


def source(node: Node, *words: str, typed: str = "", status: int = 0) -> str:
    done = run(node, "source", *words, typed=typed)
    assert done.returncode == status, done.stdout + done.stderr + node.lab.describe()
    return " ".join((done.stdout + done.stderr).split())
