"""A cluster of stand-in cards for tests of rollouts, and what its owner sees and does."""

import contextlib
from collections.abc import Iterator

from harness.cluster_settings import SHARED, add_pages, protection, run, write_file
from harness.sharing import wait_shared
from harness.waiting import wait_for
from lab import Lab
from node import Node
from prober import Prober
from updates.card import Card, cards, write_bundle

# Seconds, several times what one node needs with its two minutes on trial.
ONE_NODE = 420


@contextlib.contextmanager
def cluster(nodes: int = 3, sections: str = "") -> Iterator[tuple[Lab, list[Card]]]:
    """Cards that share the visitors of a site with a private page. `sections` is added to their settings."""
    with Lab(nodes, SHARED) as lab, cards(lab) as all_cards:
        start(lab, all_cards, sections)
        yield lab, all_cards


def start(lab: Lab, all_cards: list[Card], sections: str = "") -> None:
    """Starts all nodes, and waits until each knows the cards' systems."""
    add_pages(*lab.nodes)
    for node in lab.nodes:
        write_file(node, protection() + sections)
        node.start(write=False)
    if len(lab.nodes) > 1:
        wait_shared(lab)
    else:
        lab.wait_formed()
    wait_known(lab, all_cards)


def wait_known(lab: Lab, all_cards: list[Card]) -> None:
    """Waits until each node knows the cards' systems. What follows takes minutes, so the lab then polls slowly."""
    lab.poll_interval = 0.4

    def count(node: Node) -> int:
        return sum("version" in entry for entry in status(node).get("nodes", []))

    lab.wait_until(lambda: all(count(node) == len(all_cards) for node in lab.nodes), "all know the systems")


def status(node: Node) -> dict:
    """The updates' part of a node's status."""
    return node.status().report.get("update", {})


def phases(node: Node) -> dict[str, str]:
    """The phase of each node by its name, as this one sees it."""
    return {entry["name"]: entry["phase"] for entry in status(node).get("nodes", [])}


def update(node: Node, *words: str, code: int = 0) -> str:
    """Runs `bramble update`, checks its exit status, and returns its output on one line."""
    done = run(node, "update", *words)
    assert done.returncode == code, done.stdout + done.stderr + node.lab.describe()
    return " ".join((done.stdout + done.stderr).split())


def order(node: Node, version: str, fault: str = "", *options: str, code: int = 0) -> str:
    """Starts an update to a new bundle, and doesn't wait for it."""
    return update(node, write_bundle(node.directory, version, fault), "--no-wait", *options, code=code)


def wait_state(lab: Lab, state: str, *nodes: Node, timeout: float = ONE_NODE) -> dict:
    """Waits until these nodes, or all, show a state. Returns the first one's status."""
    asked = nodes or lab.nodes
    lab.wait_until(lambda: all(status(node).get("state") == state for node in asked), f"the update is {state}", timeout)
    return status(asked[0])


def wait_trial(lab: Lab, all_cards: list[Card]) -> Card:
    """Waits until a card has started a new system, and returns it."""
    return wait_for(lab, lambda: next((card for card in all_cards if card.boots), None), "a card restarts", ONE_NODE)


def wait_phase(card: Card, phase: str) -> None:
    """Waits until a node says that it is in a phase."""
    node = card.node
    node.lab.wait_until(lambda: phases(node).get(node.name) == phase, f"{node.name} is in the phase {phase}", ONE_NODE)


@contextlib.contextmanager
def visitor(lab: Lab, path: str = "/") -> Iterator[Prober]:
    """Asks for a page all the time. No request may fail."""
    with Prober(lab, path, patience=20, pause=0.1) as prober:
        lab.wait_until(lambda: prober.fetched, "the visitor gets a page")
        yield prober
    assert prober.failures == 0, f"{prober.failures} requests failed, {len(prober.fetched)} didn't\n{lab.describe()}"
