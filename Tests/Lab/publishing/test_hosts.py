"""Sites of single hosts: each has releases of its own, on every node."""

import json
import os
import subprocess

import pytest
from harness.uploads import curl, new_token
from lab import Lab
from node import NoAnswer, Node, toml

BLOG = "blog.example.org"


def folder(lab: Lab, name: str, text: str) -> str:
    """A site with one page."""
    path = f"{lab.directory}/{name}"
    os.makedirs(path, exist_ok=True)
    with open(f"{path}/index.html", "w", encoding="utf-8") as file:
        file.write(text)
    return path


def run(node: Node, *arguments: str) -> subprocess.CompletedProcess:
    result = node.run_command(*arguments, "--socket", node.socket_path, timeout=60)
    assert result.returncode == 0, result.stdout + result.stderr
    return result


def page(lab: Lab, node: Node, host: str | None = None) -> str:
    """What a node answers to visitors of a host; nothing while it does not serve."""
    try:
        answer = lab.http("/", address=node.address, headers={"Host": host} if host else None)
    except NoAnswer:
        return ""
    return answer.body.decode() if answer.status == 200 else ""


def seen(lab: Lab, host: str | None = None) -> set[str]:
    return {page(lab, node, host) for node in lab.nodes}


@pytest.mark.short
def test_a_host_has_a_site_of_its_own(formed):
    lab, leader = formed
    run(leader, "publish", folder(lab, "main", "main"))
    reply = run(lab.backups(leader)[0], "publish", "--site", BLOG, folder(lab, "blog", "blog 1"))
    assert f"Release 1 of {BLOG} is live on 3 nodes" in reply.stdout
    lab.wait_until(lambda: seen(lab, BLOG) == {"blog 1"}, "all show the blog")
    assert seen(lab) == {"main"} and seen(lab, "other.example.org") == {"main"}
    assert {page(lab, node, f"{BLOG.upper()}.:8080") for node in lab.nodes} == {"blog 1"}

    run(leader, "publish", "--site", BLOG, folder(lab, "blog", "blog 2"))
    lab.wait_until(lambda: seen(lab, BLOG) == {"blog 2"}, "all show its second version")
    run(leader, "publish", folder(lab, "main", "main 2"))
    lab.wait_until(lambda: seen(lab) == {"main 2"}, "the main site is published on its own")
    assert seen(lab, BLOG) == {"blog 2"}
    assert f"Release 3 of {BLOG} is live on 3 nodes" in run(leader, "rollback", "--site", BLOG).stdout
    lab.wait_until(lambda: seen(lab, BLOG) == {"blog 1"}, "all show the first version again")
    releases = json.loads(run(lab.nodes[2], "releases", "--json", "--site", BLOG).stdout)
    assert [(release["number"], release["current"]) for release in releases] == [(3, True), (2, False), (1, False)]
    assert BLOG in run(leader, "sites").stdout

    run(leader, "checkout", "--site", BLOG, f"{lab.directory}/out")
    with open(f"{lab.directory}/out/index.html", encoding="utf-8") as file:
        assert file.read() == "blog 1"

    run(leader, "sites", "remove", BLOG)
    lab.wait_until(lambda: seen(lab, BLOG) == {"main 2"}, "the host shows the main site again")
    refused = leader.run_command("rollback", "--site", BLOG, "--socket", leader.socket_path)
    assert refused.returncode == 1 and "no site of its own" in refused.stderr


def test_a_node_that_was_off_never_shows_an_old_version_of_a_host(formed):
    lab, leader = formed
    run(leader, "publish", folder(lab, "main", "main"))
    run(leader, "publish", "--site", BLOG, folder(lab, "blog", "old"))
    lab.wait_until(lambda: seen(lab, BLOG) == {"old"}, "all show the blog")
    off = lab.backups(leader)[0]
    off.stop()
    run(leader, "publish", "--site", BLOG, folder(lab, "blog", "new"))
    off.start()
    answers = set()

    def caught_up() -> bool:
        answers.add(page(lab, off, BLOG))
        return "new" in answers

    lab.wait_until(caught_up, "it shows the new version")
    assert answers <= {"", "new"}
    for node in lab.nodes:
        node.stop()
    lab.start(*lab.nodes)
    answers.clear()
    lab.wait_until(caught_up, "it is there after a power cut")
    assert answers <= {"", "new"}


def test_its_pages_have_its_name_among_the_visits(formed):
    lab, leader = formed
    run(leader, "publish", "--site", BLOG, folder(lab, "blog", "blog"))
    lab.wait_until(lambda: seen(lab, BLOG) == {"blog"}, "all show the blog")

    def opened() -> set[str]:
        return {entry["name"] for entry in json.loads(run(leader, "status", "--visits", "--json").stdout)["pages"]}

    lab.wait_until(lambda: seen(lab) and {"/", f"{BLOG}/"} <= opened(), "both are counted")


def test_a_draft_of_a_host_is_seen_by_those_alone_who_have_its_address(formed):
    lab, leader = formed
    run(leader, "publish", folder(lab, "main", "main"))
    report = json.loads(
        run(leader, "publish", "--json", "--draft", "--site", BLOG, folder(lab, "blog", "draft")).stdout
    )
    assert seen(lab, BLOG) == {"main"}
    opened = lab.http("/" + report["outcome"]["draft"].split("/", 3)[3], headers={"Host": BLOG})
    cookie = {"Host": BLOG, "Cookie": opened.headers["set-cookie"].split(";")[0]}
    assert lab.http("/", headers=cookie).body == b"draft"
    # It does what its host's site will do.
    leader.write_configuration(toml(leader.configuration) + f'\n[sites."{BLOG}"]\nfallback = "index.html"\n')
    leader.reload()
    lab.wait_until(lambda: lab.http("/a/page", headers=cookie).body == b"draft", "the fallback is shown")
    assert lab.http("/a/page", headers={"Host": BLOG}).status == 404
    run(leader, "releases", "publish", "--site", BLOG, report["outcome"]["release"][:8])
    lab.wait_until(lambda: seen(lab, BLOG) == {"draft"}, "it is published")
    assert seen(lab) == {"main"}


def test_a_program_can_publish_the_site_of_a_host(formed):
    lab, leader = formed
    run(leader, "publish", folder(lab, "main", "main"))
    token = new_token(leader)
    subprocess.run(["tar", "czf", "blog.tgz", "-C", folder(lab, "blog", "sent"), "."], cwd=lab.directory, check=True)
    status, text = curl(lab, None, token, "-T", "blog.tgz", place=f"s/{BLOG}")
    assert status == 200 and f"Release 1 of {BLOG} is live" in text
    lab.wait_until(lambda: seen(lab, BLOG) == {"sent"}, "all show it")
    assert seen(lab) == {"main"}
    status, text = curl(lab, None, token, "-T", "blog.tgz", place="s/1.2.3.4")
    assert status == 422 and "name of a host" in text


def test_a_wrong_host_is_refused(single):
    node = single.nodes[0]
    node.start()
    single.wait_formed()
    for host in ("192.168.1.5", "a b", "*.example.org"):
        result = node.run_command("publish", "--site", host, folder(single, "blog", "blog"))
        assert result.returncode == 64 and "--site" in result.stderr
