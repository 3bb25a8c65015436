"""`bramble restore` with bad and large files, and when it fails half-way."""

import os
import re
import shutil
import subprocess
from pathlib import Path

from backups.restoring import back_up, command, flash, page, publish, refusal, storage, wait_serving
from harness.cluster_settings import config, get, values
from harness.linked_sites import BLOG
from harness.small_disks import on_a_disk_of
from lab import new_key
from terminal import Terminal

GUESTBOOK = '{ path = "/guestbook", port = 8000 }'


def stored(folder: str) -> set[str]:
    """The files in a node's store."""
    return {str(path) for path in Path(folder, "store").rglob("*") if path.is_file()}


def test_each_bad_file_has_its_own_error_and_changes_nothing(single):
    node = single.nodes[0]
    node.start()
    wait_serving(node)
    publish(node, {"index.html": "old"} | {f"{number}.txt": os.urandom(500_000).hex() for number in range(12)})
    config(node, "set", "site.listings", "true")
    file, _, key = back_up(node)
    whole = Path(file).read_bytes()
    flash(node, new_key())
    node.start(through=on_a_disk_of(node, "40m"))
    wait_serving(node)
    data = f"/proc/{node.pid}/root{node.data_path}"
    before = page(node), values(node), stored(data)

    def refused(content: bytes, key_file: str = key) -> str:
        Path(node.directory, "file").write_bytes(content)
        text = refusal(node, "file", "file", "--yes", *(("--key-file", key_file) if key_file else ()))
        assert "Nothing was changed." in text and (page(node), values(node), stored(data)) == before, text
        return text

    subprocess.run(["age-keygen", "-o", f"{node.directory}/other.key"], check=True, capture_output=True)
    assert "doesn't open this backup" in refused(whole, "other.key")
    assert "needs its recovery key" in refused(whole, "")
    assert "isn't a recovery key" in refused(whole, node.config_path)
    for size in (100, len(whole) // 2, len(whole) - 1):
        assert "cut off" in refused(whole[:size]), size
    middle = len(whole) // 2
    assert "damaged" in refused(whole[:middle] + bytes([whole[middle] ^ 1]) + whole[middle + 1 :])
    for content in (b"", b"just some text\n" * 100):
        assert "neither a backup" in refused(content)
    assert "was decrypted" in refused(subprocess.check_output(["age", "-d", "-i", key, file]))
    Path(data, "filler").write_bytes(bytes(32 << 20))
    assert "isn't enough space" in refused(whole)

    Path(data, "filler").unlink()
    command(node, "restore", file, "--key-file", key, "--dry-run")
    assert (page(node), values(node), stored(data)) == before
    command(node, "restore", file, "--key-file", key, "--yes")
    assert page(node) == b"old" and get(node, "site.listings")


def test_memory_does_not_grow_with_the_file(single):
    node, size = single.nodes[0], 120 << 20

    def peak() -> int:
        return int(Path(f"/proc/{node.pid}/status").read_text(encoding="ascii").split("VmHWM:")[1].split()[0]) << 10

    with storage(single) as helpers:
        node.start(environment=helpers[node].environment)
        wait_serving(node)
        config(node, "set", "app.guestbook", GUESTBOOK)
        database = Path(helpers[node].state_of("guestbook"), "database")
        database.parent.mkdir(parents=True)
        database.write_bytes(content := os.urandom(size))
        arguments = back_up(node)
        flash(node, new_key())
        node.start(environment=helpers[node].environment)
        wait_serving(node)
        before = peak()
        command(node, "restore", *arguments, "--yes")
        assert peak() - before < size / 3 and database.read_bytes() == content


def test_a_failure_half_way_says_what_has_changed_and_how_to_undo_it(single):
    node = single.nodes[0]
    node.start()
    wait_serving(node)
    publish(node, {"index.html": "old"})
    for text in ("first blog", "blog"):
        publish(node, {"index.html": text}, "--site", BLOG)
    earlier = command(node, "releases", "--site", BLOG)[1]["release"]
    config(node, "set", "site.listings", "true")
    arguments = back_up(node)
    flash(node, new_key())
    node.start()
    wait_serving(node)
    publish(node, {"index.html": "new"})
    before = values(node)

    obstacle = Path(node.data_path, "store/releases", earlier)
    with Terminal(node.command("restore", *arguments, "--config", node.config_path)) as terminal:
        single.wait_until(lambda: terminal.read() or "Restore it?" in terminal.output, "it asks")
        # The store can't write the manifest of the blog's earlier release, which comes last.
        (obstacle / "folder").mkdir(parents=True)
        terminal.type("y\n")
        assert terminal.wait() == 1, terminal.end()
        terminal.read()
    error = " ".join(terminal.output.split("bramble: ")[-1].split())
    shutil.rmtree(obstacle)
    assert "Nothing was changed" not in error and page(node) == b"old"
    for text in ("is incomplete", "The settings are restored", "of the main site is live", f"of {BLOG} is live"):
        assert text in error, error
    for line in re.findall("`bramble (.*?)`", error):
        command(node, *line.split())
    single.wait_until(lambda: page(node) == page(node, host=BLOG) == b"new", "it is undone")
    assert values(node) == before

    command(node, "restore", *arguments, "--yes")
    assert (page(node), page(node, host=BLOG), get(node, "site.listings")) == (b"old", b"blog", True)
