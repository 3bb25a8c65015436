"""The daily look at `[update] from`, and updates that start by themselves."""

import time
from collections.abc import Iterator

import pytest
from harness.alert_services import inline_table, stand_ins
from harness.clock import WITH_THE_TIME
from harness.cluster_settings import config, run, wait_warning
from lab import Lab
from node import Node
from updates.card import Card, bundle, cards
from updates.server import (
    ReleaseServer,
    failure,
    release_server,
    start_update,
    stored,
    update_status,
    wait_cards,
    wait_stored,
)

# Several times the interval at which the worker looks whether something is due.
QUIET = 6


@pytest.fixture(autouse=True)
def slow_installation(monkeypatch: pytest.MonkeyPatch) -> None:
    """No node restarts during these tests, unless they say so."""
    monkeypatch.setattr(Card, "install_time", 3600)


@pytest.fixture
def one(single: Lab) -> Iterator[tuple[Node, Card, ReleaseServer]]:
    """A single card, and a server."""
    with cards(single) as (card,), release_server(single) as server:
        single.start()
        single.wait_formed()
        wait_cards(card.node)
        yield card.node, card, server


def start_with_the_time(lab: Lab) -> None:
    for node in lab.nodes:
        node.start(through=WITH_THE_TIME, environment={"TZ": "UTC"})
    lab.wait_settled()
    wait_cards(*lab.nodes)


def window(start: int, end: int) -> str:
    """A window from and to so many hours from now."""
    return "-".join(time.strftime("%H:%M", time.gmtime(time.time() + hours * 3600)) for hours in (start, end))


def wait_status(node: Node, key: str, text: str) -> None:
    node.lab.wait_until(lambda: text in update_status(node).get(key, ""), f"{key} on {node.name} has: {text}", 120)


def install_at_any_time(node: Node, server: ReleaseServer) -> None:
    for key, value in {"window": "always", "install": "true", "from": server.feed}.items():
        config(node, "set", f"update.{key}", value)


@pytest.mark.short
def test_one_node_looks_and_tells_the_owner_who_installs_with_one_command(lab):
    content = bundle("2.0")
    with cards(lab), release_server(lab) as server, stand_ins(lab.client) as services:
        server.release("2.0", content)
        start_with_the_time(lab)
        node = lab.nodes[0]
        config(node, "set", "alerts.delay", "2s")
        config(node, "set", "alert.json", inline_table(services.fields("json")))
        config(node, "set", "update.window", window(-2, 2))
        assert "from isn't set" in failure(node) and not server.requests
        config(node, "set", "update.from", server.feed)
        for other in lab.nodes:
            wait_status(other, "available", "2.0")
        alert = [("update_available", "2.0", "raised")]
        lab.wait_until(lambda: services.events() == alert, "the alert arrives")
        assert "Version 2.0 is available" in run(node, "events").stdout
        for other in lab.nodes:
            other.stop()
        start_with_the_time(lab)
        lab.stays_true(
            lambda: server.requests == [("update.json", 0)], "there is one look a day, and no download", QUIET
        )
        # A cold start can leave the address down for longer than this short delay, which is another alert.
        assert [event for event in services.events() if event[0] != "address_down"] == alert
        start_update(lab.nodes[1])
        wait_stored(content, *lab.nodes)
        assert server.downloads == [0] and "available" not in update_status(node)


def test_an_update_starts_in_the_window_and_not_again_after_a_cancel(lab):
    content = bundle("2.0")
    with cards(lab) as slots, release_server(lab) as server:
        server.release("2.0", content)
        start_with_the_time(lab)
        node = lab.nodes[0]
        for key, value in {"window": window(2, 4), "install": "true", "from": server.feed}.items():
            config(node, "set", f"update.{key}", value)
        wait_status(node, "available", "2.0")
        lab.stays_true(lambda: not server.downloads, "nothing happens outside the window", QUIET)
        config(node, "set", "update.window", window(-2, 2))
        lab.wait_until(lambda: any(card.sent("install") for card in slots), "a card installs", 120)
        wait_stored(content, *lab.nodes)
        assert run(node, "update", "cancel").returncode == 0
        wait_status(node, "feed_problem", "cancelled")
        lab.stays_true(lambda: update_status(node)["state"] == "cancelled", "it stays cancelled", QUIET)
        assert server.downloads == [0]


def test_a_single_pi_installs_by_itself_and_skips_the_version_that_has_failed(one):
    node, card, server = one
    card.install_time = 0.5
    server.release("2.0", bundle("2.0", fault="root"))
    install_at_any_time(node, server)
    node.lab.wait_until(
        lambda: card.boots == ["2.0", "1.0"] and update_status(node).get("blocked"), "it is blocked", 180
    )
    looks = server.looks
    config(node, "set", "update.from", server.feed.replace("latest", "tag"))
    node.lab.wait_until(lambda: server.looks > looks, "it looks again")
    node.lab.stays_true(lambda: card.sent("install") == 1, "nothing is installed", QUIET)
    assert "available" not in update_status(node) and "blocked" in failure(node) and server.downloads == [0]
    server.release("2.1", bundle("2.1"))
    config(node, "set", "update.from", server.feed)
    node.lab.wait_until(lambda: card.boots[-1] == "2.1", "the next version starts", 180)


def test_the_window_waits_for_the_clock(single):
    # systemd-timesyncd runs, and has found no server.
    unset = (
        "unshare",
        "--mount",
        "sh",
        "-ec",
        'mount -t tmpfs tmpfs /run; mkdir -p /run/systemd/timesync; exec "$@"',
        "sh",
    )
    with cards(single) as (card,), release_server(single) as server:
        node = card.node
        node.start(through=unset)
        single.wait_formed()
        server.release("2.0", bundle("2.0"))
        for key, value in {"window": window(-2, 2), "install": "true", "from": server.feed}.items():
            config(node, "set", f"update.{key}", value)
        wait_status(node, "feed_problem", "the clock isn't set")
        assert not server.downloads
        config(node, "set", "update.window", "always")
        single.wait_until(lambda: card.sent("install"), "it installs", 120)


@pytest.mark.parametrize(
    "content, reason",
    [(bundle("2.0", key=b"another key"), "signature"), (bundle("1.5"), "unlike what update.json says")],
    ids=["signature", "version"],
)
def test_a_refused_bundle_is_reported_and_not_downloaded_again(one, content, reason):
    node, card, server = one
    server.release("2.0", content)
    install_at_any_time(node, server)
    wait_status(node, "feed_problem", reason)
    node.stop()
    node.start()
    wait_status(node, "feed_problem", reason)
    node.lab.stays_true(lambda: server.downloads == [0] and not card.sent("install"), "nothing more happens", QUIET)


def test_a_broken_feed_is_explained(one):
    node, card, server = one
    config(node, "set", "update.from", server.feed)
    wait_status(node, "feed_problem", "status 404")
    for content, reason in {b"<html>": "isn't an update.json", b" " * 100_000: "more than 64 KB"}.items():
        server.files["update.json"] = content
        assert reason in failure(node)
    server.release("2.0", bundle("2.0"), compatible="third-board")
    assert "no bundle for bramble-lab" in failure(node)
    server.release("1.0", bundle("1.0"))
    assert "no card that is running needs it" in failure(node)
    server.release("2.0", bundle("2.0"))
    server.files["bramble-2.0.raucb"] = bundle("2.0", size=400_000)
    assert "checksum differs" in failure(node) and not stored(node) and not card.sent("check")
    config(node, "unset", "update.from")
    node.lab.wait_until(lambda: "feed_problem" not in update_status(node), "the problem is gone")


def test_a_cluster_without_cards_contacts_nobody(single):
    with release_server(single) as server:
        single.start()
        node = single.wait_formed()
        config(node, "set", "update.from", server.feed)
        wait_warning(node, "update.from does nothing")
        single.stays_true(lambda: not server.requests and not server.signed, "it doesn't look", QUIET)
