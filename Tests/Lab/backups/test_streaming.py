"""A backup that fails, stalls or is large, and changes to the cluster while it runs."""

import hashlib
import os
import signal
import subprocess
from pathlib import Path

import pytest
from backups.creating import (
    cluster_with_apps,
    create,
    files_in,
    finish,
    key_file,
    publish,
    stream,
    succeeds,
    unpack,
)
from harness.dashboard_uploads import make_folder
from lab import Lab
from node import Node


@pytest.fixture
def node(single):
    single.start()
    return single.wait_formed()


def children(node: Node) -> str:
    """The process IDs of the daemon's children."""
    return subprocess.run(["pgrep", "-P", str(node.pid)], capture_output=True, text=True, check=False).stdout


@pytest.mark.short
def test_a_release_that_is_removed_meanwhile_is_complete_in_the_backup(node, tmp_path):
    key = key_file(node, tmp_path)
    old = {"index.html": b"old", "a.bin": os.urandom(100_000)}
    publish(node, tmp_path / "old", old)
    number = node.status().report["site"]["number"]
    publish(node, tmp_path / "new", {"index.html": b"new", "large.bin": os.urandom(20_000_000)})
    process = stream(node)
    succeeds(node, "releases", "remove", str(number))
    publish(node, tmp_path / "newer", {"index.html": b"newer"})
    assert finish(process, tmp_path / "backup")[0] == 0
    backup = unpack(tmp_path / "backup", key)
    assert (backup / "site/index.html").read_bytes() == b"new"
    assert set(old.values()) <= set(files_in(backup / "objects").values())


def test_a_failed_backup_leaves_the_earlier_file_and_no_process(node, tmp_path):
    key_file(node, tmp_path)
    large = os.urandom(20_000_000)
    publish(node, tmp_path / "site", {"index.html": b"page", "large.bin": large})
    folder = make_folder(tmp_path / "backups", {"backup": b"earlier"})
    arguments = node.command("backup", "create", str(folder / "backup"), "--socket", node.socket_path)

    script = f'mount -t tmpfs -o size=1m none {folder}; "$@"; echo "status $?"; ls -A {folder}'
    on_small_disk = ["unshare", "--mount", "sh", "-c", script, "-", *arguments]
    full = subprocess.run(on_small_disk, capture_output=True, text=True, check=True)
    assert full.stdout == "status 1\n" and "No space left" in full.stderr

    node.hang()
    with subprocess.Popen(["env", "--default-signal=TERM", *arguments]) as interrupted:
        node.lab.wait_until(lambda: len(os.listdir(folder)) == 2, "the temporary file is there")
        node.lab.wait_until(lambda: len(os.listdir(f"/proc/{interrupted.pid}/fd")) > 7, "the command has connected")
        interrupted.send_signal(signal.SIGTERM)
    node.resume()
    node.lab.wait_until(lambda: not children(node), "age has ended")

    running = [stream(node), stream(node)]
    assert "other backups" in create(node, folder / "backup", status=1)["error"]
    assert [finish(process, tmp_path / "discarded")[0] for process in running] == [0, 0]

    os.symlink("backup", tmp_path / "link")
    assert "isn't a plain file" in create(node, tmp_path / "link", status=1)["error"]
    digest = hashlib.sha256(large).hexdigest()
    with next(Path(node.data_path).rglob(digest[2:])).open("r+b") as stored:
        stored.write(b"rotten")
    assert "is damaged" in create(node, folder / "backup", status=1)["error"]
    assert files_in(folder) == {"backup": b"earlier"}


def test_a_stalled_backup_does_not_keep_the_node_from_stopping(node, tmp_path):
    key_file(node, tmp_path)
    publish(node, tmp_path / "site", {"index.html": b"page", "large.bin": os.urandom(20_000_000)})
    process = stream(node)
    assert node.stop() == 0
    status, messages = finish(process, tmp_path / "cut")
    assert status in (1, 2) and "stop" in messages, messages


def peak_memory(node: Node) -> int:
    """The most memory that the daemon has had since the last call, in bytes."""
    lines = Path(f"/proc/{node.pid}/status").read_text().splitlines()
    Path(f"/proc/{node.pid}/clear_refs").write_text("5")
    return next(int(line.split()[1]) << 10 for line in lines if line.startswith("VmHWM"))


def test_memory_does_not_grow_with_the_size(tmp_path):
    size = 300 << 20
    with Lab(2) as lab, cluster_with_apps(lab) as helpers:
        first, second = lab.nodes
        key_file(first, tmp_path)
        large = make_folder(Path(helpers[second].state_of("guestbook")), {"large": bytes(5 << 20)}) / "large"

        def measure() -> tuple[int, list[int]]:
            for node in lab.nodes:
                peak_memory(node)
            with stream(first) as process:
                count = sum(len(chunk) for chunk in iter(lambda: process.stdout.read(1 << 20), b""))
                _, status, usage = os.wait4(process.pid, 0)
            assert status == 0
            return count, [usage.ru_maxrss << 10, *map(peak_memory, lab.nodes)]

        _, before = measure()
        with large.open("wb") as file:
            file.writelines(b"x" * (1 << 20) for _ in range(size >> 20))
        site = make_folder(tmp_path / "site", {"index.html": b"page"})
        os.link(large, site / "video.mp4")
        succeeds(first, "publish", str(site), "--force")
        count, after = measure()
        assert count > 2 * size
        assert all(new - old < size / 10 for old, new in zip(before, after, strict=True)), (before, after)
