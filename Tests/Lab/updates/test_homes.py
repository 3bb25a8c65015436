"""Updates of linked homes, each with one stand-in card."""

import contextlib
from collections.abc import Iterator

import pytest
from harness.internet import Internet
from harness.links import wait_linked
from updates.card import Card
from updates.cluster import ONE_NODE, order, status, update, wait_known, wait_state


@contextlib.contextmanager
def linked_cards(internet: Internet, *names: str, hub_has_card: bool = True) -> Iterator[list[Card]]:
    """The cards of a hub, and of homes behind CGNAT, which can only reach the hub."""
    hub = internet.add_home("home")
    homes = [hub, *(internet.add_home(name, cgnat=True) for name in names)]
    with contextlib.ExitStack() as stack:
        cards = [stack.enter_context(Card(home.nodes[0])) for home in homes[0 if hub_has_card else 1 :]]
        internet.start()
        hub.publish({"index.html": "first"})
        for home in homes[1:]:
            internet.link(hub, home)
        for home, card in zip(homes[-len(cards) :], cards, strict=True):
            home.wait_until(lambda home=home: home.http().body == b"first", "it has the site", 120)
            wait_known(home, [card])
        for home in homes[1:]:
            wait_linked(hub, home)
        internet.poll_interval = 0.4
        yield cards


@pytest.fixture
def both(internet: Internet) -> Iterator[list[Card]]:
    with linked_cards(internet, "parents") as cards:
        yield cards


def assert_they_take_turns(internet: Internet, cards: list[Card]) -> None:
    for card in cards:
        order(card.node, "2.0", "", "--yes")

    def is_done() -> bool:
        assert sum(card.sent("install") and card.confirmed_version == "1.0" for card in cards) <= 1
        return all(card.confirmed_version == "2.0" for card in cards)

    internet.wait_until(is_done, "both homes confirm", 2 * ONE_NODE)


def test_a_home_follows_when_the_other_has_finished_and_gets_the_bundle_from_it(both):
    first, second = both
    order(first.node, "2.0", "", "--yes")
    first.node.lab.wait_until(lambda: first.is_trial, "the first home restarts", ONE_NODE)
    assert status(second.node)["state"] == "idle"

    assert wait_state(second.node.lab, "asking")["version"] == "2.0"
    assert first.confirmed_version == "2.0" and not second.sent("install")
    update(second.node, "continue")
    second.node.lab.wait_until(lambda: second.confirmed_version == "2.0", "the second home confirms", ONE_NODE)


def test_homes_that_begin_together_take_turns(internet, both):
    assert_they_take_turns(internet, both)


def test_homes_without_a_link_take_turns_through_a_third(internet):
    with linked_cards(internet, "parents", "office", hub_has_card=False) as cards:
        assert_they_take_turns(internet, cards)


def test_a_version_that_fails_in_one_home_is_not_tried_in_the_other(both):
    for card in both:
        order(card.node, "2.0", "pages", "--yes")
    messages = [wait_state(card.node.lab, "failed")["message"] for card in both]
    assert sorted(card.sent("install") for card in both) == [0, 1]
    assert all("with the wrong content" in message for message in messages)
    assert sum(message.startswith('In "') for message in messages) == 1
