"""Mistakes with the commands for sources and backups, and what their secrets never reach."""

import json
import zipfile
from pathlib import Path

import pytest
from backups.creating import create, key_file, succeeds
from backups.restoring import flash, wait_serving
from deploy.bucket_sources import MARKER, add_source, source, upload, webhook
from harness.alert_services import inline_table
from harness.cluster_settings import config, run
from harness.garage import garage
from lab import Lab, new_key
from node import Node


@pytest.fixture
def node(single: Lab) -> Node:
    single.start()
    return single.wait_formed()


def refusal(node: Node, *words: str) -> str:
    """The message of a command that fails, on one line."""
    done = run(node, *words)
    assert done.returncode != 0, done
    return " ".join(done.stderr.split())


def test_a_source_that_has_published_is_only_replaced_by_its_name(single, node):
    with garage(single) as server:
        upload(server, {"index.html": "one"})
        config(node, "set", "source.main-site", inline_table(server.fields(marker=MARKER)))
        before = single.wait_until(lambda: "published" in source(node) and source(node)["address"], "it is published")
        words = ("source", "add", server.fields()["endpoint"] + "/other", "--time-limit", "2min", "--no-wait")
        assert "add --name main-site" in refusal(node, *words) and source(node)["address"] == before
        replaced = run(node, *words, "--name", "main-site")
        assert replaced.returncode == 0 and MARKER in replaced.stdout and "time_limit" in replaced.stdout, replaced
        assert json.loads(run(node, "source", "webhook", "--json").stdout)["secret"] in replaced.stdout
        assert "published releases stay" in run(node, "source", "remove", "main-site").stdout
        assert "hush" not in refusal(node, *words, "--token", "hush")


def test_a_restore_asks_for_its_key_and_takes_one_that_windows_has_saved(node, tmp_path):
    key, file = Path(key_file(node, tmp_path)), str(tmp_path / "backup")
    create(node, Path(file))
    text = key.read_text(encoding="ascii")
    flash(node, new_key())
    node.start()
    wait_serving(node)
    assert "Add --key-file FILE" in refusal(node, "restore", file)
    mistyped = text.split()[-1][:-1]
    assert mistyped not in refusal(node, "restore", file, "--key-file", mistyped) + refusal(node, "restore", mistyped)
    key.write_text(text, encoding="utf-16", newline="\r\n")
    assert "It is complete" in succeeds(node, "restore", file, "--key-file", str(key), "--dry-run")
    assert run(node, "restore", file, "--key-file", "-", "--dry-run", typed=text).returncode == 0


def test_the_support_file_has_no_secret_of_sources_mirrors_and_backups(single, node, tmp_path):
    # Nothing listens there, so each of them logs a failure.
    server = f"{node.address}:1"
    bucket = {"bucket": "my-site", "endpoint": f"http://{server}", "key_id": "id"}
    add_source(node, bucket | {"secret": "hush-source"})
    repository = {"repository": f"http://user:hush-token@{server}/wiki", "site": "wiki.example.org"}
    config(node, "set", "source.wiki", inline_table(repository))
    config(node, "set", "mirror.spare", inline_table(bucket | {"secret": "hush-mirror", "bucket": "my-copy"}))
    for name, value in (bucket | {"secret": "hush-backup", "bucket": "my-backups", "to": "bucket"}).items():
        config(node, "set", f"backup.{name}", value)
    key_file(node, tmp_path)
    assert run(node, "source", "key", f"ssh://git@{server}/theme").stdout.startswith("ssh-ed25519 ")
    secrets = ["hush-", "AGE-SECRET-KEY", "PRIVATE KEY", webhook(node)["secret"], webhook(node, "--new")["secret"]]
    single.wait_until(lambda: "problem" in source(node), "the source fails", 120)

    succeeds(node, "support", str(tmp_path / "support.zip"))
    with zipfile.ZipFile(tmp_path / "support.zip") as archive:
        text = "".join(archive.read(name).decode() for name in archive.namelist())
    assert all(word in text for word in ("my-copy", "my-backups", "wiki.example.org", "webhook_secret"))
    assert not [secret for secret in secrets if secret in text]
