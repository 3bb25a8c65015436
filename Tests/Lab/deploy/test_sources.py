"""A cluster follows a repository in a real Gitea: commands, failures, takeovers, previews and apps."""

import json
import re
import shlex
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from deploy.sources import BUILD, Builds, Cluster, cluster_of
from harness.alert_services import inline_table, stand_ins
from harness.cluster_settings import run, warnings
from harness.gitea import USER, Gitea
from harness.hugo_site import FILES
from harness.programs import PROGRAM, ask
from harness.published_programs import RUN, SETTINGS, System
from lab import Lab
from node import PROJECT, Node
from terminal import Terminal

sys.path.append(f"{PROJECT}/Tests/Manual")

from blocks import block

EXAMPLE = "https://github.com/you/blog"
# Several times the interval of `BUILD`.
QUIET = 5


@pytest.fixture
def three(lab: Lab) -> Iterator[tuple[Cluster, Gitea]]:
    with Gitea(lab) as gitea, cluster_of(lab) as cluster:
        yield cluster, gitea


@pytest.fixture
def one(single: Lab) -> Iterator[tuple[Cluster, Gitea]]:
    with Gitea(single) as gitea, cluster_of(single) as cluster:
        yield cluster, gitea


def follow(cluster: Cluster, gitea: Gitea, *options: str) -> Builds:
    """Starts the cluster, and has it publish the page "one" from a new repository."""
    builds = Builds(gitea.repository("blog"))
    builds.push("one")
    cluster.start()
    cluster.lab.wait_formed()
    cluster.bramble("source", "add", builds.repository.url, *BUILD, *options)
    assert cluster.page() == "one"
    return builds


def builder(cluster: Cluster, commit: str) -> Node:
    """The running node that has begun to build a commit."""
    words = f"building commit {commit[:7]}"
    return cluster.lab.wait_until(
        lambda: [node for node in cluster.lab.nodes if node.running and words in node.log()], "a node builds it", 120
    )[0]


def files_of(node: Node) -> dict[Path, int]:
    return {path: path.stat().st_mtime_ns for path in Path(node.data_path).rglob("*") if path.is_file()}


@pytest.mark.short
def test_the_manuals_section_and_command_publish_hugo_sites_with_their_commits(three):
    cluster, gitea = three
    repository = gitea.repository("blog")
    commit = repository.push({**FILES}, "Plant \x1b[31mroses")
    cluster.start(sections=block("sources.md", "[[source]]").replace(EXAMPLE, repository.url) + "\n")
    cluster.lab.wait_settled()
    assert cluster.wait_state("live", commit)["name"] == "blog-example-org"
    cluster.lab.wait_until(lambda: "Our garden" in cluster.page(host="blog.example.org"), "the blog is served")
    assert "Our garden" not in cluster.page()
    [release] = cluster.releases("--site", "blog.example.org")
    assert (release["commit"], release["subject"][:6]) == (commit[:7], "Plant ")

    words = shlex.split(block("follow-a-repository.md", "source add").replace(EXAMPLE, repository.url))[2:]
    added = cluster.bramble(*words)
    assert "/.bramble/hook/main-site" in added and f"Published {commit[:7]} as the main site" in added
    assert "Our garden" in cluster.page()
    shown = [added, cluster.bramble("releases"), cluster.bramble("source", "list"), cluster.run("status").stdout]
    assert all("roses" in text and "\x1b" not in text for text in shown), shown
    assert "Pages" in cluster.bramble("source", "log", "blog.example.org")
    assert 'bramble_source_failing{source="main-site"} 0' in cluster.page("/.bramble/metrics")

    cluster.bramble("source", "remove", "main-site")
    assert cluster.source()["name"] == "blog-example-org" and "Our garden" in cluster.page()


def test_of_ten_pushes_the_last_wins_and_force_pushes_and_deletions_do_no_harm(one):
    cluster, gitea = one
    builds = follow(cluster, gitea)
    builds.gate.touch()
    builds.push("push0")
    cluster.lab.wait_until(lambda: "push0" in builds.runs, "the build has begun")
    commits = [builds.push(f"push{number}") for number in range(1, 10)]
    builds.gate.unlink()
    cluster.wait_state("live", commits[-1])
    assert [release.get("subject") for release in cluster.releases()[:2]] == ["Say push9", "Say one"]
    assert builds.runs == ["one", "push0", "push9"]

    builds.repository.git("push", "--force", "origin", f"{commits[3]}:refs/heads/main")
    cluster.wait_state("live", commits[3])
    assert cluster.page() == "push4"

    live = builds.push("live", "live")
    cluster.bramble("config", "set", "source.main-site.branch", "live")
    cluster.wait_state("live", live)

    def is_idle() -> bool:
        before = files_of(cluster.node)
        cluster.lab.stays_true(lambda: cluster.source()["state"] == "live", "it stays live", QUIET)
        return files_of(cluster.node) == before

    cluster.lab.wait_until(is_idle, "polling writes nothing")
    builds.repository.delete_branch("live")
    assert "no branch live" in cluster.wait_state("unreachable")["problem"]
    assert cluster.page() == "live" and "no branch live" in warnings(cluster.node)


def test_a_failed_build_keeps_the_site_and_its_log_and_is_tried_three_times_by_all_nodes_together(three):
    cluster, gitea = three
    builds, lab = follow(cluster, gitea), cluster.lab
    with stand_ins(lab.client) as services:
        cluster.bramble("config", "set", "alerts.delay", "2s")
        cluster.bramble("config", "set", "alert.hook", inline_table(services.fields("json")))
        commit = builds.push("broken", first="seq 100000; printf '\\033]0;title\\007no such theme\\n'; exit 1")
        lab.wait_until(lambda: "waits for the next commit" in warnings(cluster.node), "it gives up", 120)
        lab.wait_until(lambda: ("source", "main-site", "raised") in services.events(), "the alert arrives")
        assert cluster.source()["commit"]["subject"] == "Say broken"
        assert cluster.bramble("source", "log").count("The build failed") == 1
        builder(cluster, commit).kill()
        for node in lab.nodes:
            log = run(node, "source", "log").stdout
            assert not node.running or ("no such theme" in log and "\x1b" not in log and len(log) < 5000), log

        # Only a new worker can answer this, and it tries again only because it is asked.
        assert builds.runs.count("broken") == 3
        failed = cluster.run("source", "deploy")
        assert failed.returncode == 1 and "no such theme" in failed.stderr and cluster.page() == "one", failed
        lab.wait_until(lambda: "waits for the next commit" in warnings(cluster.node), "it gives up again", 120)
        assert builds.runs.count("broken") == 6

        cluster.wait_state("live", builds.push("fixed"))
        lab.wait_until(lambda: ("source", "main-site", "resolved") in services.events(), "the recovery arrives", 120)


def test_another_node_finishes_for_a_killed_builder_and_a_rollback_survives_takeovers_and_restarts(three):
    cluster, gitea = three
    builds, lab = follow(cluster, gitea), cluster.lab
    builds.gate.touch()
    commit = builds.push("two")
    lab.wait_until(lambda: "two" in builds.runs, "the build has begun")
    first = builder(cluster, commit)
    first.kill()
    builds.gate.unlink()
    cluster.wait_state("live", commit)
    assert [release.get("subject") for release in cluster.releases()[:2]] == ["Say two", "Say one"]

    cluster.bramble("rollback")
    cluster.wait_state("replaced")
    builder(cluster, commit).kill()
    lab.wait_formed(cluster.node)
    lab.stays_true(lambda: cluster.page() == "one", "the rollback stays", QUIET)
    cluster.node.stop()
    cluster.start()
    lab.wait_settled()
    # An outage shows that a worker polls.
    gitea.stop()
    cluster.wait_state("unreachable")
    gitea.start()
    cluster.wait_state("replaced")
    assert cluster.page() == "one" and builds.runs == ["one", "two", "two"]

    assert json.loads(cluster.bramble("source", "deploy", "--json"))["state"] == "live" and cluster.page() == "two"
    cluster.bramble("rollback")
    cluster.wait_state("live", builds.push("three"))


def test_a_site_that_looks_incomplete_needs_force(one):
    cluster, gitea = one
    builds = follow(cluster, gitea)
    builds.push("empty", first="mkdir public; echo text > public/note.txt; exit 0")
    failed = cluster.wait_state("failed")
    assert "bramble source deploy --force main-site" in failed["problem"] and failed["commit"]["subject"] == "Say empty"
    cluster.bramble("source", "deploy", "--force", "main-site")
    assert cluster.page("/note.txt") == "text\n"


@pytest.mark.parametrize("build", ["", "true"], ids=["fetch", "build"])
def test_a_missing_folder_is_logged_once_and_the_status_has_the_commits_subject(one, build):
    cluster, gitea = one
    repository = gitea.repository("blog")
    repository.push({"index.html": "home"}, "Begin")
    cluster.start()
    cluster.lab.wait_formed()
    failed = cluster.run("source", "add", repository.url, "--build", build, "--folder", "grüße")
    assert failed.returncode == 1 and cluster.source()["commit"]["subject"] == "Begin", failed
    assert cluster.bramble("source", "log").count("no folder") == 1


def test_a_generators_sources_without_a_build_get_advice_for_the_source(one):
    cluster, gitea = one
    repository = gitea.repository("blog")
    repository.push({"mkdocs.yml": "site_name: Garden", "docs/index.md": "Plums"})
    cluster.start()
    cluster.lab.wait_formed()
    assert cluster.run("source", "add", repository.url).returncode == 1
    assert "Set the source's build to `mkdocs build`, and its folder to site." in cluster.source()["problem"]
    cluster.lab.wait_until(lambda: " ..." in cluster.bramble("events", "--json"), "the event ends after a word")


def test_branches_become_drafts_and_make_way_for_peoples_drafts(one, tmp_path):
    cluster, gitea = one
    builds = follow(cluster, gitea, "--previews", "try/*")

    def drafts() -> list[str]:
        return sorted(release.get("subject", "own") for release in cluster.releases() if release.get("draft"))

    def wait_drafts(*subjects: str) -> None:
        cluster.lab.wait_until(lambda: drafts() == sorted(subjects), f"the drafts are {subjects}")

    def add_own(text: str) -> None:
        (tmp_path / "index.html").write_text(text)
        cluster.bramble("publish", "--draft", str(tmp_path))

    add_own("first")
    builds.push("ignored", "other")
    for text, expected in (("a", ["Say a"]), ("b", ["Say a", "Say b"])):
        builds.push(text, f"try/{text}")
        wait_drafts("own", *expected)
    builds.push("b2", "try/b")
    wait_drafts("own", "Say a", "Say b2")
    add_own("second")
    wait_drafts("own", "own", "Say b2")
    release = cluster.lab.wait_until(lambda: cluster.source()["previews"][0].get("release"), "the status has it")
    assert "/.bramble/draft/" in cluster.bramble("releases", "preview", release[:8])

    builds.push("bad", "try/bad", first="echo no such theme; exit 1")
    cluster.lab.wait_until(lambda: cluster.source()["previews"][0]["state"] == "failed", "the preview fails")
    assert "no such theme" in cluster.bramble("source", "log", "--preview") and "problem" not in cluster.source()
    builds.repository.delete_branch("try/b")
    wait_drafts("own", "own")
    assert cluster.page() == "one" and builds.runs == ["one", "a", "b", "b2", "bad"]


def test_an_app_changes_to_each_commit_that_answers(three):
    cluster, gitea = three
    lab, repository = cluster.lab, gitea.repository("guestbook")
    repository.push({"app.py": Path(PROGRAM).read_text(encoding="utf-8"), "run": RUN.format(name="one")})
    systems = [System(node) for node in lab.nodes]
    try:
        for system in systems:
            cluster.start(system.node, sections=SETTINGS, BRAMBLE_STARTED_APPS=system.started)
        lab.wait_formed()
        missing = cluster.run("source", "add", repository.url, "--app", "shop")
        assert missing.returncode == 1 and "no app called shop" in " ".join(missing.stderr.split()), missing
        cluster.bramble("source", "remove", "shop")

        cluster.bramble("source", "add", repository.url, "--app", "guestbook", "--interval", "1s")
        assert {ask(lab, address=node.address)["app"] for node in lab.nodes} == {"one"}
        bad = repository.push({"run": RUN.replace("app.py {name}", "-m http.server")})
        problem = cluster.wait_state("failed", bad)["problem"]
        assert "doesn't answer" in problem and "waits for the next commit" in problem and ask(lab)["app"] == "one"
        cluster.wait_state("live", repository.push({"run": RUN.format(name="two")}, "Count to two"))
        assert {ask(lab, address=node.address)["app"] for node in lab.nodes} == {"two"}
        assert "Count to two" in cluster.bramble("app", "releases", "guestbook")

        cluster.bramble("source", "add", repository.url, "--app", "guestbook", "--interval", "1s",
                        "--build", "git log -1 --format=%s >.built")
        cluster.wait_state("live", repository.push({"run": RUN.format(name="three")}, "Count to three"))
        program = Path(systems[0].wanted, "guestbook", "current")
        assert (program / ".built").read_text() == "Count to three\n" and not (program / ".git").exists()
    finally:
        for system in systems:
            system.close()


def test_adding_a_private_repository_leads_through_its_key_and_webhook(one):
    cluster, gitea = one
    builds = Builds(gitea.repository("blog", private=True))
    builds.push("one")
    cluster.start()
    node = cluster.lab.wait_formed()
    words = ("source", "add", builds.repository.ssh_url, *BUILD[:4], "--interval", "60min")
    with Terminal(node.command(*words, "--config", node.config_path), columns=200) as terminal:
        cluster.lab.wait_until(lambda: terminal.read() or "Press Enter" in terminal.output, "it shows the key")
        builds.repository.add_deploy_key(re.findall(r"ssh-ed25519 \S+", terminal.output)[0])
        terminal.type("\n")
        assert terminal.wait() == 0, terminal.end()
        terminal.read()
    assert cluster.page() == "one" and "can't be read" not in node.log()
    path, secret = re.findall(r"(/\.bramble/hook/\S+)\s+Secret\s+(\S+)", terminal.output)[0]
    builds.repository.add_webhook(f"http://{node.address}{path}", secret)
    cluster.wait_state("live", builds.push("two"))


def test_the_advice_for_a_start_page_in_a_folder_works_as_printed(one):
    cluster, gitea = one
    repository = gitea.repository("blog")
    repository.push({"README.md": "notes", "my site/index.html": "one"})
    cluster.start()
    cluster.lab.wait_formed()
    cluster.run("source", "add", repository.url)
    command = re.search(r"publish only my site: run `bramble ([^`]*)`", cluster.source()["problem"])
    assert command, cluster.source()
    cluster.bramble(*shlex.split(command[1]))
    cluster.wait_state("live")
    assert cluster.page() == "one"


def test_a_password_in_the_address_works_and_is_never_shown(one):
    cluster, gitea = one
    builds, token = Builds(gitea.repository("blog", private=True)), gitea.token()
    commit = builds.push("one")
    address = builds.repository.url.replace("//", f"//{USER}:{token}@")
    cluster.start(sections=f'[[source]]\nrepository = "{address}"\nbuild = "sh build.sh"\nfolder = "public"\n')
    cluster.wait_state("live", commit)
    refused = cluster.run("source", "add", address)
    assert refused.returncode == 64 and "--token" in refused.stderr

    wrong = cluster.run("source", "add", builds.repository.url, *BUILD, "--token", typed=token + "0")
    assert wrong.returncode == 1 and "can't be read" in " ".join(wrong.stderr.split()), wrong
    cluster.bramble("config", "set", "source.main-site.repository", address)
    cluster.wait_state("live", commit)
    commands = ["config show", "config history", "config diff", "source list", "source log", "events", "check"]
    shown = [refused, wrong, *(cluster.run(*command.split()) for command in commands)]
    texts = [done.stdout + done.stderr for done in shown] + [cluster.node.log(), str(cluster.node.status().report)]
    assert not [text for text in texts if token in text]


@pytest.mark.parametrize("build", [(), ("--build", "true")], ids=["plain", "built"])
def test_a_source_uses_netlify_toml_from_the_root_and_shows_its_warnings(one, build):
    cluster, gitea = one
    repository = gitea.repository("blog")
    rule = "[[redirects]]\nfrom = '/app/*'\nto = '/index.html'\nstatus = 200\n"
    repository.push({"netlify.toml": rule, "now.json": "{}", "public/index.html": "one", "public/config.php": "<?php"})
    cluster.start()
    cluster.lab.wait_formed()
    cluster.bramble("source", "add", repository.url, "--folder", "public", *build)
    warnings = str(cluster.wait_state("live")["warnings"])
    assert "config.php" in warnings and "the rules in now.json" in warnings
    assert cluster.page("/app/x") == "one"
