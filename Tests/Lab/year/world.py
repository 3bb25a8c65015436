"""Two linked homes, who reaches whom, and what the owner has in hand."""

import itertools
import random
import time
from collections.abc import Iterable
from pathlib import Path

from harness import links
from harness.dashboard_access import PLACEHOLDER
from harness.internet import Internet
from year.model import Change, Key, Value
from year.pi import Pi

MAIN, BLOG = Key("site", "main"), Key("site", "blog.example.org")
SITES = (MAIN, BLOG)
# A program has releases, as a site does.
APP = Key("site", "guestbook")
FAMILY = Key("password", "/family")
EMAIL = Key("setting", "https.email")


class Violation(Exception):
    """The program has broken a promise."""


class World:
    """The state of one episode."""

    def __init__(self, internet: Internet, seed: int, folder: Path) -> None:
        self.internet, self.folder = internet, folder
        self.random = random.Random(seed)
        sizes = self.random.choice([(2, 1), (2, 1), (3, 1), (2, 2)])
        self.unset_clock_rate = self.random.choice([0, 0, 0.3, 0.8])
        for name, size in zip(("home", "parents"), sizes, strict=True):
            home = internet.add_home(name, 0)
            for _ in range(size):
                settings = {"floating": {"interval": "200ms"}, "internet": {"address": home.public_address}}
                home.add_node(settings, PLACEHOLDER)
        self.pis = [Pi(node) for home in internet.homes for node in home.nodes]
        self.is_line_cut = False
        self.step = 0
        self.changes: list[Change] = []
        # By value: a release's ID, a token's secret, or a session that was opened with an admin password.
        self.handles: dict[str, str] = {}
        # Each file, with what its node showed when it was made.
        self.backups: list[tuple[str, dict[Key, Value]]] = []
        # By draft: the headers of a browser that has opened its preview.
        self.previews: dict[str, dict[str, str]] = {}
        # The changes whose hybrid time may be in the future.
        self._postdated: set[Change] = set()
        self._numbers = itertools.count(1)

    def start(self) -> None:
        """Starts and links the homes."""
        for pi in self.pis:
            pi.power_on()
        home, parents = self.internet.homes
        home.wait_formed()
        parents.wait_formed()
        self.internet.link(home, parents)
        links.wait_linked(home, parents)
        self.say(f"linked: {names(self.pis)}")

    def say(self, text: str, file: str = "steps") -> None:
        """Adds a line to the list of steps, or to another file."""
        with open(self.folder / file, "a", encoding="utf-8") as steps:
            print(f"{time.strftime('%T')} {self.step:3} {text}", file=steps)

    def unique(self, prefix: str) -> str:
        """A value that no other change has, so that an observation identifies its change."""
        return f"{prefix}{next(self._numbers)}"

    @property
    def running(self) -> list[Pi]:
        """The Pis that have power."""
        return [pi for pi in self.pis if pi.is_on]

    def cluster(self, pi: Pi) -> list[Pi]:
        """All Pis of its home."""
        return [other for other in self.pis if other.home == pi.home]

    def neighbors(self, pi: Pi) -> list[Pi]:
        """The running Pis of its home that a running Pi reaches, including itself."""
        return [p for p in self.cluster(pi) if p is pi or (p.is_on and p.node.reachable and pi.node.reachable)]

    def group(self, pi: Pi, is_upper_bound: bool = False) -> list[Pi]:
        """As `neighbors`, with those of the other home."""
        online = [p for p in self.running if p.node.reachable]
        is_linked = not self.is_line_cut and len({p.home for p in online if not p.is_blank}) == 2
        # Links go to the first home's floating address, which no drained node holds. An open one may last.
        is_linked &= is_upper_bound or any(p.home == self.pis[0].home and not p.is_drained for p in online)
        return online if is_linked and pi in online else self.neighbors(pi)

    def keys(self, pi: Pi) -> list[Key]:
        """All that can be observed in its home."""
        keys = dict.fromkeys([*SITES, FAMILY, *(change.key for change in self.changes)])
        return [key for key in keys if key.home in ("", pi.home)]

    def spread(self) -> None:
        """Raises the upper bounds: a change may reach every connected node at once."""
        for pi in self.running:
            for other in self.group(pi, is_upper_bound=True):
                pi.knowledge.possible |= visible(other.knowledge.possible, pi)

    def attempt(self, pi: Pi, key: Key, value: Value) -> Change:
        """Records a change that may take effect, and isn't acknowledged yet."""
        self.spread()
        is_postdated = pi.days_behind < 0 or any(c.key == key for c in self._postdated & pi.knowledge.possible)
        order = None if pi.days_behind or is_postdated else len(self.changes)
        seen = pi.knowledge.known - pi.lost if pi.is_damaged else pi.knowledge.known
        change = Change(key, value, order, frozenset(seen), frozenset(pi.knowledge.possible))
        self.changes.append(change)
        if is_postdated:
            self._postdated.add(change)
        pi.knowledge.possible.add(change)
        self.spread()
        return change


def visible(changes: Iterable[Change], pi: Pi) -> set[Change]:
    """The changes that apply in a Pi's home."""
    return {change for change in changes if change.key.home in ("", pi.home)}


def names(pis: Iterable[Pi]) -> str:
    """A list for people."""
    return ", ".join(map(str, pis))
