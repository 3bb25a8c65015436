"""`bramble backup key` and `bramble backup create`, and the download."""

import hashlib
import json
import os
import shlex
import signal
import stat
import subprocess
import sys
from pathlib import Path

import pytest
from api_client import call, error_code, result
from backups import cluster_with_apps, create, files_in, key_file, succeeds, unpack, unpack_state
from dashboard import READ_ONLY_PASSWORD, set_password
from dashboard_access import sign_in
from dashboard_uploads import make_folder
from lab import Lab
from node import PROJECT, Node
from restoring import page
from test_maintenance import at_terminal, command
from test_programs import program  # noqa: F401
from test_shared_files import MEMBER

sys.path.append(f"{PROJECT}/Tests/Manual")
from blocks import block  # noqa: E402
from pc import Pc  # noqa: E402

pytestmark = pytest.mark.deploy

SITE = {"index.html": b"<p>two</p>" * 200, "grüße/" * 20 + "a b.txt": b"long", "empty": b"", "twin": b"long"}


@pytest.fixture
def node(single):
    single.start()
    return single.wait_formed()


def publish(node: Node, folder: Path, files: dict[str, bytes], *options: str) -> None:
    succeeds(node, "publish", str(make_folder(folder, files)), "--force", *options)


def stream(node: Node) -> subprocess.Popen:
    """Starts a backup to standard output, and waits for its first bytes. It stalls until the test reads on."""
    arguments = node.command("backup", "create", "-", "--socket", node.socket_path)
    process = subprocess.Popen(arguments, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    assert process.stdout.peek(1), process.stderr.read()
    return process


def finish(process: subprocess.Popen, file: Path) -> tuple[int, str]:
    """Saves the rest of a stream, and returns the exit status and the messages."""
    with process:
        file.write_bytes(process.stdout.read())
        return process.wait(), process.stderr.read().decode()


def children(node: Node) -> str:
    """The process IDs of the daemon's children."""
    return subprocess.run(["pgrep", "-P", str(node.pid)], capture_output=True, text=True, check=False).stdout


@pytest.mark.short
def test_a_pc_opens_a_backup_without_bramble(node, tmp_path):
    file = tmp_path / "backup.tar.age"
    assert "bramble backup key" in create(node, file, status=1)["error"]
    assert list(tmp_path.iterdir()) == []
    key = key_file(node, tmp_path)
    publish(node, tmp_path / "one", {"index.html": b"one"})
    publish(node, tmp_path / "two", SITE)
    publish(node, tmp_path / "draft", {"index.html": b"draft"}, "--draft")
    publish(node, tmp_path / "blog", {"index.html": b"blog"}, "--site", "blog.test")
    succeeds(node, "config", "set", "app.shop", '{ path = "/shop", port = 8000, env = { WORD = "hush-hush" } }')

    report = create(node, file)
    assert (report["sites"], report["missing"], report["warnings"]) == (2, [], [])
    assert (file.stat().st_size, stat.S_IMODE(file.stat().st_mode)) == (report["bytes"], 0o600)
    backup = unpack(file, key)
    assert files_in(backup / "site") == SITE and files_in(backup / "sites") == {"blog.test/index.html": b"blog"}
    assert {b"one", b"draft"} <= set(files_in(backup / "objects").values())
    settings = (backup / "settings.toml").read_text()
    assert 'path = "/shop"' in settings and "hush-hush" not in settings
    assert "hush-hush" in (backup / "cluster.json").read_text()
    cluster_key = node.configuration["cluster"]["key"].encode()
    assert not any(cluster_key in content for content in files_in(backup).values())

    script = 'age -d -i "$1" "$2" | tar t --quoting-style=literal'
    names = subprocess.run(["sh", "-c", script, "-", key, file], capture_output=True, text=True, check=True).stdout
    *entries, last = names.splitlines()
    sums = "".join(f"{hashlib.sha256((backup.parent / name).read_bytes()).hexdigest()}  {name}\n" for name in entries)
    end = {"entries": len(entries), "sha256": hashlib.sha256(sums.encode()).hexdigest()}
    assert json.loads((backup.parent / last).read_text()) == end


def test_the_key_is_the_same_on_all_nodes_and_a_new_one_needs_a_new_confirmation(formed, tmp_path):
    lab, first = formed
    second = lab.backups(first)[0]

    def shown(node: Node) -> dict:
        return json.loads(succeeds(node, "backup", "key", "--json"))

    assert "no recovery key" in command(first, "backup", "key", "--saved").stderr
    old = shown(first)
    assert shown(second) == old and not old["saved"]
    assert "--saved" in create(second, tmp_path / "old")["warnings"][0]
    key = key_file(second, tmp_path)
    assert shown(first) == old | {"saved": True}

    assert "--yes" in command(first, "backup", "key", "--new").stderr
    assert at_terminal(first, "backup", "key", "--new", typed="n\n")[0] == 1
    assert shown(first)["key"] == old["key"]
    succeeds(first, "backup", "key", "--new", "--yes")
    command(first, "config", "undo")
    new = shown(second)
    assert new["key"] != old["key"] and not new["saved"]
    assert create(first, tmp_path / "new")["key_fingerprint"] == new["fingerprint"]
    unpack(tmp_path / "old", key)
    assert subprocess.run(["age", "-d", "-i", key, tmp_path / "new"], capture_output=True, check=False).returncode == 1

    visible = [succeeds(first, *words.split()) for words in ("config show", "config history", "events")]
    visible += [json.dumps(first.status().report), *(node.log() for node in lab.nodes)]
    assert not any("AGE-SECRET-KEY" in text for text in visible)
    assert f"replaced the key {old['fingerprint']}" in " ".join(visible[2].split())


def test_only_root_gets_the_key_or_a_backup(node, tmp_path):
    key_file(node, tmp_path)
    for words in ("key", "key --saved", "key --new --yes", "create -"):
        arguments = node.command("backup", *words.split(), "--socket", node.socket_path, through=MEMBER)
        done = subprocess.run(arguments, capture_output=True, text=True, check=False)
        assert (done.returncode, done.stdout) == (1, "") and "sudo" in done.stderr, done


def test_apps_state_comes_from_every_node_and_one_that_is_off_or_dies_is_named(lab, program, tmp_path):  # noqa: F811
    first, second, third = lab.nodes
    with cluster_with_apps(lab) as helpers:
        key = key_file(first, tmp_path)
        succeeds(first, "app", "publish", "guestbook", program("one"))
        states = {node: {"name": node.name.encode(), "deep/large": os.urandom(3_000_000)} for node in lab.nodes}
        for node, helper in helpers.items():
            os.symlink("/etc/passwd", make_folder(Path(helper.state_of("guestbook")), states[node]) / "link")
            make_folder(Path(helper.state_of("cache")), {"thumbnail": b"large"})

        report = create(first, tmp_path / "all")
        assert (report["programs"], report["state_folders"], report["opted_out"]) == (1, 3, ["cache"])
        backup = unpack(tmp_path / "all", key)
        assert os.listdir(backup / "state") == ["guestbook"] and (backup / "programs/guestbook/app.tar.gz").exists()
        for node in lab.nodes:
            state = unpack_state(backup, "guestbook", node)
            assert os.readlink(state / "link") == "/etc/passwd"
            (state / "link").unlink()
            assert files_in(state) == states[node]

        # The first node's own state is larger than all buffers, so the third one hasn't been read yet.
        process = stream(first)
        third.kill()
        status, messages = finish(process, tmp_path / "dying")
        assert status == 4 and "The state of the app guestbook on n3 is missing" in messages, messages
        backup = unpack(tmp_path / "dying", key)
        assert "problem" in json.loads(next(backup.glob("state/guestbook/n3-*/end.json")).read_text())
        assert (unpack_state(backup, "guestbook", second) / "name").read_bytes() == b"n2"

        lab.wait_until(lambda: second.status().members["n3"] == "dead", "n3 counts as dead")
        missing = ["The state of the apps on n3 is missing: n3 isn't running."]
        assert create(second, tmp_path / "two", status=4)["missing"] == missing
        assert json.loads((unpack(tmp_path / "two", key) / "index.json").read_text())["missing"] == missing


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


def test_a_browser_gets_a_link_that_works_once_and_then_the_result(node, tmp_path):
    lab = node.lab
    set_password(node)
    set_password(node, READ_ONLY_PASSWORD, "--read-only")
    admin, reader = sign_in(node), sign_in(node, READ_ONLY_PASSWORD)
    assert result(call(lab, "GET", "/api/backup/key", reader)) == {"saved": False}
    assert error_code(call(lab, "POST", "/api/backup/downloads", admin)) == "refused"
    shown = result(call(lab, "POST", "/api/backup/key", admin))
    assert error_code(call(lab, "POST", "/api/backup/key/saved", admin, {"fingerprint": "00000000"})) == "refused"
    saved = result(call(lab, "POST", "/api/backup/key/saved", admin, {"fingerprint": shown["fingerprint"]}))
    assert saved == result(call(lab, "GET", "/api/backup/key", reader))
    assert saved == {"fingerprint": shown["fingerprint"], "saved": True}
    key = tmp_path / "key"
    key.write_text(shown["file_text"])
    publish(node, tmp_path / "site", SITE)

    download = result(call(lab, "POST", "/api/backup/downloads", admin))
    by_link, by_token = call(lab, "GET", download["path"]), call(lab, "GET", "/api/backup/file", admin)
    assert download["file_name"] in by_link.headers["content-disposition"]
    assert by_link.headers["cache-control"] == "no-store"
    for name, answer in (("link", by_link), ("token", by_token)):
        (tmp_path / name).write_bytes(answer.body)
        assert files_in(unpack(tmp_path / name, key) / "site") == SITE
    assert error_code(call(lab, "GET", download["path"])) == "not_found"
    done = result(call(lab, "GET", f"/api/backup/downloads/{download['id']}", admin))
    assert (done["state"], done["bytes"], done["backup"]["missing"]) == ("done", len(by_link.body), [])


def test_the_fixture_of_the_first_format_is_restored_on_a_blank_node(node):
    fixture = f"{PROJECT}/Tests/BackupsTests/Fixtures/version-1"
    succeeds(node, "restore", f"{fixture}.tar.age", "--key-file", f"{fixture}.key", "--yes")
    assert (page(node), page(node, host="blog.example.org")) == (b"current", b"blog")
    assert node.lab.http("/private/", node.address).status == 401
    key = json.loads(succeeds(node, "backup", "key", "--json"))
    assert (key["file_text"], key["saved"]) == (Path(f"{fixture}.key").read_text(), True)


def test_the_manuals_commands_work(node, tmp_path):
    publish(node, tmp_path / "site", SITE)
    pc = Pc(node.lab, tmp_path / "pc")
    daemon = f'exec {shlex.quote(node.program)} "$@" --socket {node.socket_path}'
    pc.write("bin/bramble", f"#!/bin/sh\n{daemon}\n").chmod(0o755)
    pc.write("bin/ssh", '#!/bin/sh\nshift\nexec "$@"\n').chmod(0o755)
    assert "AGE-SECRET-KEY-1" in pc.paste(block("backup.md", "sudo bramble backup key"))
    assert "counts as saved" in pc.paste(block("backup.md", "--saved"))
    assert "is written" in pc.paste(block("backup.md", "sudo bramble backup create"))
    pc.paste(block("backup.md", "ssh root@"))
    assert "index.html" in pc.paste(block("backup.md", "age -d"))
    status, output = pc.try_to("bramble backup create -")
    assert status != 0 and "terminal" in output
