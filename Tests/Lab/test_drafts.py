"""A draft is on all nodes, and only a browser that has opened its address sees it."""

import json
import subprocess

import pytest
from harness.releases import all_serve, page, publish, releases, run, write
from lab import Lab
from node import Node


def browse(lab: Lab, jar: str, node: Node, path: str) -> tuple[str, dict[str, str]]:
    """What a browser with these cookies gets from a node: the page at the end, and its fields."""
    done = subprocess.run(
        ["nsenter", f"--net=/run/netns/{lab.client}", "--", "curl", "-sSL", "-D", "/dev/stderr", "-c", jar, "-b", jar,
         f"http://{node.address}{path}"], capture_output=True, text=True, check=True, timeout=60)
    last = done.stderr.replace("\r", "").strip().split("\n\n")[-1]
    fields = dict(line.lower().split(": ", 1) for line in last.split("\n")[1:])
    return done.stdout, fields


@pytest.mark.short
def test_a_draft_is_seen_by_its_address_and_published_as_it_is(formed):
    lab, leader = formed
    stager, other = lab.backups(leader)
    jar = f"{lab.directory}/cookies"
    publish(leader, "live")
    all_serve(lab, "live")
    write(f"{lab.directory}/new/index.html", "draft")
    write(f"{lab.directory}/new/plans.html", "plans")
    done = stager.run_command("publish", "--draft", "--json", f"{lab.directory}/new", "--socket", stager.socket_path)
    assert done.returncode == 0, done.stdout + done.stderr
    outcome = json.loads(done.stdout)["outcome"]
    assert outcome["nodes"] == 3 and outcome["draft"].startswith("http://10.77.0.250/.bramble/draft/"), outcome
    all_serve(lab, "live")
    key = outcome["draft"].rsplit("/", 1)[1]
    lab.wait_until(lambda: lab.http(f"/.bramble/draft/{key}", address=other.address).status == 303, "the draft opens")
    text, fields = browse(lab, jar, other, f"/.bramble/draft/{key}")
    assert text == "draft" and fields["cache-control"] == "no-store" and fields["x-release"] == outcome["release"][:8]
    assert browse(lab, jar, other, "/plans")[0] == "plans"
    assert page(lab, other) == b"live" and lab.http("/plans", address=other.address).status == 404
    assert browse(lab, jar, other, "/.bramble/draft")[0] == "live"
    assert [release["release"] for release in releases(other) if release.get("draft")] == [outcome["release"]]
    browse(lab, jar, other, f"/.bramble/draft/{key}")
    assert run(other, "releases", "publish", outcome["release"][:8]) == 0
    all_serve(lab, "draft")
    lab.wait_until(lambda: browse(lab, jar, other, "/")[1]["cache-control"] == "no-cache", "it is no draft any more")
    assert not any(release.get("draft") for release in releases(leader))


def test_a_draft_that_looks_incomplete_is_refused_and_one_that_is_removed_is_gone(formed):
    lab, leader = formed
    write(f"{lab.directory}/wrong/notes.txt", "notes")
    refused = leader.run_command("publish", "--draft", f"{lab.directory}/wrong", "--socket", leader.socket_path)
    assert refused.returncode == 1 and "no index.html" in refused.stderr, refused.stdout + refused.stderr
    write(f"{lab.directory}/new/index.html", "draft")
    done = leader.run_command("publish", "--draft", f"{lab.directory}/new", "--socket", leader.socket_path)
    assert done.returncode == 0 and "bramble releases publish" in done.stdout, done.stdout + done.stderr
    name = next(release["release"][:8] for release in releases(leader) if release.get("draft"))
    address = next(word for word in done.stdout.split() if word.startswith("http://"))
    path = address.removeprefix("http://10.77.0.250")
    lab.wait_until(lambda: lab.http(path).status == 303, "the draft opens")
    assert run(leader, "rollback") == 1, "a draft is no earlier release"
    assert run(leader, "releases", "remove", name) == 0
    lab.wait_until(lambda: all(lab.http(path, address=node.address).status == 404 for node in lab.nodes), "it is gone")
