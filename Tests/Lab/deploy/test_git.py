"""The daemon follows a private repository at a real Gitea: deploy keys, host keys, tokens and builds."""

import contextlib
import json
import re

from deploy.sources import source
from harness.cluster_settings import config, history, warnings
from harness.gitea import Gitea
from harness.hugo_site import HUGO_SITE, HUGO_THEME
from harness.linked_sites import linked
from harness.sandboxes import Sandboxes
from lab import Lab


@contextlib.contextmanager
def cluster(nodes):
    with Lab(nodes) as lab, Gitea(lab) as gitea, contextlib.ExitStack() as stack:
        for node in lab.nodes:
            node.start(environment=stack.enter_context(Sandboxes(node)).environment)
        lab.wait_formed()
        yield lab, gitea


def public_key(node, *words):
    return json.loads(source(node, "key", *words, "--json"))["key"]


def test_hugo_builds_a_private_site_with_a_deploy_key_and_a_changed_host_key_stops_it():
    with cluster(2) as (lab, gitea):
        one, other = lab.nodes
        blog, theme = gitea.repository("blog", private=True), gitea.repository("theme", private=True)
        blog.add_submodule("themes/plain", "../theme.git", theme.push(HUGO_THEME))
        blog.use_lfs("*.jpg")
        blog.commit(HUGO_SITE, "Write about plums")
        blog.push({"README.md": "Later"})
        changes = len(history(one))
        key = public_key(one, blog.ssh_url)
        assert key == public_key(other, blog.ssh_url) != public_key(other, theme.ssh_url)
        source(one, "add", blog.ssh_url, "--build", "hugo", "--folder", "public", "--no-webhook")
        assert f"bramble source key {blog.ssh_url}" in source(one, "deploy", status=1)
        blog.add_deploy_key(key)
        assert f"bramble source key {theme.ssh_url}" in source(one, "deploy", status=1)
        theme.add_deploy_key(public_key(one, theme.ssh_url))
        source(one, "deploy")
        assert lab.http("/plums/").body.endswith(b"<em>ripe</em>.</p>\nWrite about plums")
        assert lab.http("/plum.jpg").body == b"a picture"
        assert len(history(one)) == changes + 1 and "files.git" not in config(one, "show")

        gitea.stop()
        gitea.new_host_key()
        gitea.start()
        blog.push({"static/new.txt": "new"})
        assert "has changed" in source(other, "deploy", status=1) and "bramble source trust" in warnings(other)
        assert lab.http("/new.txt").status == 404
        source(other, "trust", re.findall(r"`bramble source trust (\S+)`", warnings(other))[0])
        source(other, "deploy")
        assert lab.http("/new.txt").body == b"new"

        # That trust was for one key.
        gitea.stop()
        gitea.new_host_key()
        gitea.start()
        assert "has changed" in source(one, "deploy", status=1)
        source(one, "trust")
        source(one, "deploy")

        new_key = public_key(one, "--new")
        assert key != new_key == public_key(other)
        assert "may not read it" in source(one, "deploy", status=1)
        blog.add_deploy_key(new_key)
        source(other, "deploy")


def test_a_token_fetches_and_stays_out_of_the_build_and_all_output():
    with cluster(1) as (lab, gitea):
        (node,) = lab.nodes
        blog, token = gitea.repository("blog", private=True), gitea.token()
        script = "mkdir out; echo built >out/index.html; env >out/env; cp -r .git out/git"
        blog.push({"build": script})
        options = [blog.url, "--build", "sh build", "--folder", "out", "--no-webhook"]
        assert "set a token" in source(node, "add", *options, status=1)
        said = source(node, "add", *options, "--token", typed=token)
        assert lab.http("/").body == b"built\n"
        said += (lab.http("/env").body + lab.http("/git/config").body).decode()
        for script, reason in (("printf broken; exit 3", "exit status 3"), ("true", 'no folder "out"')):
            blog.push({"build": script})
            failure = source(node, "deploy", status=1)
            assert reason in failure and "git.folder" not in failure, failure
            said += failure
        gitea.stop()
        assert "can't be reached" in source(node, "deploy", status=1)
        assert token not in said + node.log() + json.dumps(node.status().report)
        assert lab.http("/").body == b"built\n"


def test_linked_homes_have_the_same_deploy_key(internet):
    home, parents = linked(internet)
    address = "git@git.example.org:you/blog.git"
    key = public_key(home.nodes[0], address)
    # Asking for a key makes one, so wait for a later change instead.
    config(home.nodes[0], "set", "site.listings", "true")
    internet.wait_until(lambda: "true" in config(parents.nodes[0], "get", "site.listings"), "it has crossed")
    assert public_key(parents.nodes[0], address) == key
