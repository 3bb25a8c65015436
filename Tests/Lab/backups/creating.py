"""Makes backups in a lab, and opens them as a PC without Bramble does."""

import contextlib
import io
import json
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from harness.commands import command
from harness.dashboard_uploads import make_folder
from harness.published_programs import System
from harness.storage_helper import StorageHelper
from lab import Lab
from node import Node, toml

SITE = {"index.html": b"<p>two</p>" * 200, "grüße/" * 20 + "a b.txt": b"long", "empty": b"", "twin": b"long"}
APPS = """
[[app]]
name = "guestbook"
path = "/guestbook"
port = 8000

[[app]]
name = "cache"
path = "/cache"
port = 8001
save_state = false
"""


def succeeds(node: Node, *arguments: str) -> str:
    """The output of a command that must succeed."""
    done = command(node, *arguments, timeout=300)
    assert done.returncode == 0, done
    return done.stdout


def key_file(node: Node, folder: Path) -> Path:
    """Saves the recovery key, and confirms that."""
    path = folder / "key.txt"
    path.write_text(succeeds(node, "backup", "key"))
    succeeds(node, "backup", "key", "--saved")
    return path


def create(node: Node, file: Path, status: int = 0) -> dict[str, Any]:
    """The result of `bramble backup create`."""
    done = command(node, "backup", "create", str(file), "--json", timeout=300)
    assert done.returncode == status, (done, node.describe())
    return json.loads(done.stdout)


def unpack(file: Path, key: Path) -> Path:
    """Unpacks a backup next to it, and returns its top folder."""
    folder = file.with_name(file.name + ".unpacked")
    folder.mkdir()
    script = 'set -o pipefail; age -d -i "$1" "$2" | tar x -C "$3"'
    subprocess.run(["bash", "-c", script, "unpack", key, file, folder], check=True)
    return folder / "bramble-backup"


def files_in(folder: Path) -> dict[str, bytes]:
    """The files below a folder, by their paths."""
    return {str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def unpack_state(backup: Path, app: str, node: Node) -> Path:
    """Unpacks one state folder of an unpacked backup, as its README says."""
    [folder] = backup.glob(f"state/{app}/{node.name}-*")
    subprocess.run("mkdir unpacked && cat ./*.part | tar x -C unpacked", shell=True, cwd=folder, check=True)
    return folder / "unpacked"


@contextlib.contextmanager
def cluster_with_apps(lab: Lab, apps: str = APPS) -> Iterator[dict[Node, StorageHelper]]:
    """Starts nodes that have these apps, run their programs, and each have a storage helper."""
    with contextlib.ExitStack() as stack:
        helpers = {node: stack.enter_context(StorageHelper(node)) for node in lab.nodes}
        for node, helper in helpers.items():
            system = stack.enter_context(contextlib.closing(System(node)))
            node.write_configuration(toml(node.configuration) + apps)
            node.start(write=False, environment={"BRAMBLE_STARTED_APPS": system.started, **helper.environment})
        lab.wait_formed()
        yield helpers


def publish(node: Node, folder: Path, files: dict[str, bytes], *options: str) -> None:
    """Publishes these files from a new folder."""
    succeeds(node, "publish", str(make_folder(folder, files)), "--force", *options)


def stream(node: Node) -> subprocess.Popen:
    """Starts a backup to standard output, and waits for its first bytes. It stalls until the test reads on."""
    arguments = node.command("backup", "create", "-", "--socket", node.socket_path)
    process = subprocess.Popen(arguments, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    assert isinstance(process.stdout, io.BufferedReader) and process.stderr
    assert process.stdout.peek(1), process.stderr.read()
    return process


def finish(process: subprocess.Popen, file: Path) -> tuple[int, str]:
    """Saves the rest of a stream, and returns the exit status and the messages."""
    assert process.stdout and process.stderr
    with process:
        file.write_bytes(process.stdout.read())
        return process.wait(), process.stderr.read().decode()
