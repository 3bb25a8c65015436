"""netlify.toml becomes rules on each way in, and warnings reach the owner."""

from pathlib import Path

import pytest
from backups.restoring import command, page, publish
from harness.cluster_settings import run
from harness.dashboard import open_dashboard
from harness.git_clone import Clone
from harness.netlify import IN_FORCE, PAGES, PROJECT, REDIRECT, RULES, answers
from harness.releases import write
from lab import Lab
from node import Node


@pytest.fixture
def node(single: Lab) -> Node:
    single.start()
    return single.wait_formed()


def fill(folder: str, files: dict[str, str]) -> None:
    for path, text in files.items():
        write(f"{folder}/{path}", text)


def test_a_push_brings_the_file_from_the_root_and_a_broken_one_keeps_the_rules(node):
    clone = Clone(node)
    clone.commit(PROJECT | {"public/config.php": "<?php", "public/.htaccess": "Deny from all"})
    said = clone.push("-o", "folder=public", "main")
    assert answers(node) == IN_FORCE and "config.php" in said and "the rules in .htaccess" in said
    clone.commit({"netlify.toml": RULES + "["})
    assert "netlify.toml, line 8" in clone.push("-o", "folder=public", "main")
    assert answers(node) == IN_FORCE


def test_another_hosts_rules_above_the_folder_get_a_warning(node):
    files = {"vercel.json": "{}", "package.json": "{}", "web/Caddyfile": ":80", "web/dist/index.html": "home"}
    clone = Clone(node)
    clone.commit(files)
    fill(f"{node.directory}/project", files)
    pushed = clone.push("-o", "folder=web/dist", "main")
    for said in (pushed, str(command(node, "publish", f"{node.directory}/project/web/dist"))):
        assert "the rules in Caddyfile, vercel.json." in said and "bramble-above" not in said, said


def test_a_private_page_is_neither_advised_nor_taken_as_the_start_page(node):
    project = f"{node.directory}/project"
    fill(project, {"netlify.toml": RULES, "dist/members/index.html": "secret"})
    for folder, start in ((project, "dist/members/index.html"), (f"{project}/dist", "members/index.html")):
        said = " ".join(run(node, "publish", folder).stderr.split())
        assert "index.html" in said and "Found" not in said
        assert "has no password" in " ".join(run(node, "publish", f"--start-page={start}", folder).stderr.split())


def test_a_second_site_has_its_own_rules_and_its_own_offer(node):
    def at(host: str) -> list[int]:
        paths = ("/old/x", "/members/", "/netlify.toml", "/_netlify.toml")
        return [node.lab.http(path, node.address, headers={"Host": host}).status for path in paths]

    publish(node, PAGES)
    publish(node, PAGES | {"netlify.toml": RULES}, "--site", "new.test")
    assert at("new.test") == IN_FORCE
    publish(node, PAGES, "--site", "blog.test")
    fill(f"{node.directory}/project", PROJECT)
    command(node, "publish", f"{node.directory}/project/public", "--site", "blog.test")
    assert at("blog.test") == [404, 401, 404, 404]
    command(node, "publish", "--netlify-rules", "--site", "blog.test")
    assert at("blog.test") == IN_FORCE and answers(node) == [404, 200, 404, 404]


@pytest.mark.parametrize("way", ["command", "dashboard"])
def test_a_running_site_is_offered_its_redirects_and_keeps_them(single, node, way):
    publish(node, PAGES)
    project = f"{node.directory}/project"
    fill(project, PROJECT)
    assert "--netlify-rules" in run(node, "publish", f"{project}/public").stdout
    assert answers(node) == [404, 401, 404, 404]
    if way == "command":
        command(node, "publish", "--netlify-rules")
    else:
        with open_dashboard(single) as dashboard:
            dashboard.condition("netlify_rules").get_by_role("button", name="Use the rules").click()
            dashboard.button("Publish with the rules").click()
            single.wait_until(lambda: answers(node) == IN_FORCE, "the redirect works")
    fill(project, {"public/index.html": "new"})
    command(node, "publish", f"{project}/public")
    assert answers(node) == IN_FORCE and page(node) == b"new"


def test_a_checkout_keeps_the_site_folder_from_dropping_a_newer_password(node):
    files = PAGES | {"_headers": "/*\n  X-A: b\n", "config.php": "<?php"}
    fill(node.site_path, files | {"netlify.toml": REDIRECT})
    node.reload()
    node.lab.wait_until(lambda: "config.php" in str(node.status().report["conditions"]), "the status warns")
    assert answers(node) == [301, 200, 404, 404]
    assert run(node, "checkout").returncode == 0 and Path(node.site_path, "netlify.toml").exists()
    publish(node, files | {"netlify.toml": RULES})
    assert run(node, "checkout").returncode == 0
    assert Path(node.site_path, ".netlify.toml.old").read_text(encoding="utf-8") == REDIRECT
    assert command(node, "publish")["outcome"]["unchanged"] and answers(node) == IN_FORCE
