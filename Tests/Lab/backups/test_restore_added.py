"""A restore in a running cluster that has got more settings since the backup."""

from pathlib import Path

import pytest
from backups.restoring import back_up, command, page, publish, waiting
from harness.cluster_settings import config, get, run
from harness.dashboard import expect, open_dashboard
from harness.dashboard_uploads import confirm, drop
from terminal import Terminal

LOSSES = ("The tunnel web is removed", "HTTPS for b.example.org loses", "The app shop is removed")


@pytest.fixture
def grown(single):
    """A node with a tunnel, a name and an app, and the arguments that restore a backup without them."""
    single.start()
    node = single.wait_formed()
    publish(node, {"index.html": "old"})
    config(node, "set", "https.issuer", f"https://{node.address}:9/directory")
    config(node, "set", "https.names", "a.example.org")
    arguments = back_up(node)
    publish(node, {"index.html": "new"})
    config(node, "set", "https.names", '["a.example.org", "b.example.org"]')
    config(node, "set", "tunnel.web", '{ command = "sleep 600" }')
    config(node, "set", "app.shop", '{ path = "/shop", port = 8000 }')
    return node, arguments


def kept(node) -> list[bool]:
    """Whether each of `LOSSES` is still set."""
    text = config(node, "show")
    return [word in text for word in ('"web"', "b.example.org", '"shop"')]


def test_the_commands_say_what_would_stop_and_offer_to_keep_it(grown):
    node, arguments = grown

    def answer(keys: str, *words: str) -> str:
        with Terminal(node.command("restore", *words, "--config", node.config_path)) as terminal:
            terminal.type(keys)
            assert terminal.wait() == 0, terminal.end()
            assert "Keep what was added after the backup? [Y/n]" in terminal.end()
            return terminal.end()

    text = answer("\ny\n", *arguments)
    assert all(loss in text for loss in LOSSES)
    assert page(node) == b"old" and all(kept(node)) and not waiting(node)

    removed, staying = run(node, "restore", *arguments, "--yes").stdout.split("the backup, and stays.")
    assert LOSSES[2] in removed and LOSSES[0] not in removed and LOSSES[0] in staying
    status = run(node, "restore", "status").stdout
    assert LOSSES[0] in status and "tunnel.web" not in status
    config(node, "set", "https.names", '["b.example.org", "c.example.org"]')
    assert LOSSES[0] in run(node, "restore", "confirm").stdout
    assert kept(node) == [True, True, False] and not waiting(node)
    assert get(node, "https.names") == ["b.example.org", "c.example.org", "a.example.org"]

    command(node, "restore", *arguments, "--yes")
    assert LOSSES[0] in answer("n\n", "confirm")
    assert not any(kept(node))

    config(node, "set", "tunnel.web", '{ command = "sleep 600" }')
    command(node, "restore", *arguments, "--yes", "--no-keep-added")
    assert LOSSES[0] in command(node, "restore", "confirm")["message"]
    assert not any(kept(node))


def test_the_dashboard_says_what_would_stop_and_offers_to_keep_it(grown):
    node, arguments = grown
    label = "Keep what was added after the backup"
    with open_dashboard(node.lab) as dashboard:

        def restore(keeps: bool) -> None:
            dashboard.go("backups/restore")
            drop(dashboard, Path(arguments[0]))
            dashboard.button("Continue").click()
            for loss in LOSSES[:2]:
                expect(dashboard.main).to_contain_text(loss)
            expect(dashboard.main.get_by_label(label)).to_be_checked()
            if keeps:
                dashboard.check("restore-added")
            dashboard.main.get_by_label(label).set_checked(keeps)
            confirm(dashboard, "Restore", "Restore")
            dashboard.button("Done").click()

        restore(keeps=True)
        assert page(node) == b"old" and all(kept(node)) and not waiting(node)
        for keeps in (True, False):
            restore(keeps=False)
            dashboard.go("backups/restore")
            dashboard.button("Confirm the restore").click()
            expect(dashboard.dialog).to_contain_text(LOSSES[0])
            dashboard.dialog.get_by_label(label).set_checked(keeps)
            if keeps:
                dashboard.check("restore-confirm-added")
            dashboard.dialog.get_by_role("button", name="Confirm", exact=True).click()
            dashboard.dialog.wait_for(state="detached")
            assert kept(node) == [keeps, keeps, False]
