"""`bramble restore` where something else publishes too: a source or a linked home. And what its undo must not open."""

import pytest
from backups.restoring import back_up, command, flash, page, publish, wait_serving
from harness.cluster_settings import PLUM, config, get, run, status_at
from harness.gitea import Gitea
from harness.linked_sites import tokens, wait_page
from harness.sandboxes import Sandboxes
from lab import new_key


@pytest.mark.short
def test_a_main_site_without_an_earlier_release_gets_no_undo_that_opens_its_private_pages(single):
    node = single.nodes[0]
    node.start()
    wait_serving(node)
    publish(node, {"index.html": "old", "private/index.html": "secret"})
    config(node, "set", 'protect."/private".users.ann', PLUM)
    arguments = back_up(node)
    flash(node, new_key())
    node.start()
    wait_serving(node)
    config(node, "set", "app.guestbook", '{ path = "/guestbook", port = 8000 }')

    report = command(node, "restore", *arguments, "--yes")
    assert not report["preview"]["blank"]
    assert not any("config undo" in line for line in report["result"]["undo"])
    assert page(node) == b"old" and status_at(node, "/private/") == 401


def test_a_source_leaves_the_restored_release_until_the_next_commit(single):
    node = single.nodes[0]
    with Gitea(single) as gitea, Sandboxes(node) as sandboxes:
        blog = gitea.repository("blog")
        blog.push({"index.html": "good"})
        node.start(environment=sandboxes.environment)
        wait_serving(node)
        config(node, "set", "source.blog", f'{{ repository = "{blog.url}", branch = "main", interval = "1s" }}')
        single.wait_until(lambda: page(node) == b"good", "it is deployed")
        blog.push({"index.html": "bad"})
        single.wait_until(lambda: page(node) == b"bad", "it is deployed")
        command(node, "rollback")
        arguments = back_up(node)
        flash(node, new_key())
        node.start(environment=sandboxes.environment)
        wait_serving(node)
        command(node, "restore", *arguments, "--yes")
        single.stays_true(lambda: page(node) == b"good", "the rollback stays", 5)
        blog.push({"index.html": "mended"})
        single.wait_until(lambda: page(node) == b"mended", "the next commit is deployed")

        # The backup is older than the latest commit.
        flash(node, new_key())
        node.start(environment=sandboxes.environment)
        wait_serving(node)
        command(node, "restore", *arguments, "--yes")
        single.wait_until(lambda: page(node) == b"mended", "the later commit follows the restored release")

        command(node, "source", "remove", "blog")
        assert "sources" in command(node, "restore", *arguments, "--yes")["result"]["waiting"]
        single.stays_true(lambda: page(node) == b"good", "the source waits", 3)
        command(node, "restore", "confirm")
        single.wait_until(lambda: page(node) == b"mended", "the source is back")


def test_a_restored_home_links_after_the_confirmation_and_takes_the_later_changes(internet):
    home, parents = internet.add_home("home"), internet.add_home("parents", cgnat=True)
    internet.start()
    internet.link(home, parents)
    node, there = home.nodes[0], parents.nodes[0]
    for text in ("first", "second", "old"):
        home.publish({"index.html": text})
    config(node, "set", "site.listings", "true")
    config(node, "set", "site.fallback", "index.html")
    home.bramble("token", "new", "--name", "laptop")
    wait_page(parents, "old")
    internet.wait_until(lambda: "laptop" in tokens(parents) and get(there, "site.fallback"), "all has crossed")
    arguments = back_up(node)
    home.publish({"index.html": "new"})
    wait_page(parents, "new")
    flash(node, new_key())
    config(there, "unset", "site.listings")
    parents.bramble("token", "revoke", "laptop")
    node.start()
    wait_serving(node)

    assert "links to other homes" in command(node, "restore", *arguments, "--yes")["result"]["waiting"]
    assert page(node) == b"old" and not node.status().report.get("homes")
    command(node, "restore", "confirm")
    wait_page(home, "new")
    internet.wait_until(lambda: "laptop" not in tokens(home) and not get(node, "site.listings"), "it has caught up")
    assert page(there) == b"new" and "laptop" not in tokens(parents)
    assert [(get(each, "site.listings"), get(each, "site.fallback")) for each in (node, there)] == [
        (False, "index.html")
    ] * 2
    home.publish({"index.html": "after"})
    wait_page(parents, "after")


def test_cancel_takes_out_the_names_that_the_restore_has_added_but_not_those_of_the_owner(single):
    node = single.nodes[0]
    node.start()
    wait_serving(node)
    publish(node, {"index.html": "old"})
    config(node, "set", "https.issuer", f"https://{node.address}:9/directory")
    config(node, "set", "https.names", '["a.example.org"]')
    arguments = back_up(node)

    def restore() -> None:
        assert command(node, "restore", *arguments, "--yes")["result"]["waiting"] == ["orders of certificates"]

    def is_paused() -> bool:
        return "restore confirm" in run(node, "certificate", "renew").stderr

    config(node, "set", "https.names", '["b.example.org"]')
    restore()
    config(node, "set", "https.names", '["a.example.org"]')
    assert not is_paused()
    command(node, "restore", "cancel")
    assert get(node, "https.names") == ["a.example.org"]

    config(node, "unset", "https.names")
    restore()
    assert get(node, "https.names") == ["a.example.org"] and is_paused()
    command(node, "restore", "cancel")
    assert get(node, "https.names") == []
