"""What the owner was told, and which values a node may therefore show. No I/O.

The model never predicts a race. For each card it keeps a lower bound of the changes that the card has (`known`) and an
upper bound (`possible`). A value is allowed if a possible change has it, and no known change certainly beats that one.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Literal, NamedTuple

# None: never set, removed or revoked.
Value = str | None


class Key(NamedTuple):
    """Something that the owner changes. `home` is empty if linked homes share it."""

    kind: Literal["site", "setting", "password", "token"]
    name: str
    home: str = ""

    @property
    def is_credential(self) -> bool:
        """Whether an outdated value lets someone in."""
        return self.kind in ("password", "token")

    def __str__(self) -> str:
        return f"{self.kind} {self.name}"


@dataclass(eq=False)
class Change:
    """One command's effect on one key. `time` is None if a wrong clock may have decided its order."""

    key: Key
    value: Value
    time: int | None
    # What its author certainly knew, and what it may have known.
    seen: frozenset["Change"] = frozenset()
    maybe_seen: frozenset["Change"] = frozenset()
    # The concurrent changes against which it was observed to win. The order never changes afterwards.
    defeated: set["Change"] = field(default_factory=set)

    @property
    def is_removal(self) -> bool:
        """Whether it only affects what its author had seen."""
        return self.value is None and self.key.kind != "setting"

    def beats(self, other: "Change") -> bool:
        """Whether it must win against another change of its key."""
        if other in self.seen or other in self.defeated:
            return True
        if self.is_removal or other.is_removal or self.time is None or other.time is None:
            return False
        return self.time > other.time


def candidates(key: Key, known: Iterable[Change], possible: Iterable[Change]) -> list[Change]:
    """The changes that may be in force, including the initial state as a change to None."""
    rivals, changes = [c for c in known if c.key == key], [c for c in possible if c.key == key]
    if not rivals:
        return [*changes, Change(key, None, None)]
    changes = [c for c in changes if not any(c in rival.seen for rival in rivals)]
    if key.kind == "site":
        removed = {c for removal in possible if removal.key == key and removal.is_removal for c in removal.maybe_seen}
        rivals = [c for c in rivals if not c.is_removal and c not in removed]
        if rivals:
            changes = [c for c in changes if not c.is_removal]
    return [c for c in changes if not any(rival.beats(c) for rival in rivals)]


@dataclass(eq=False)
class Knowledge:
    """The changes that one card has. `stored` are the known ones that survive a power cut."""

    known: set[Change] = field(default_factory=set)
    stored: set[Change] = field(default_factory=set)
    possible: set[Change] = field(default_factory=set)
    # What it knew when it last converged. A rollout of a later program may be incomplete.
    settled: set[Change] = field(default_factory=set)

    def allowed(self, key: Key, also_known: Iterable[Change] = ()) -> set[Value]:
        """The values that this card may show."""
        return {change.value for change in candidates(key, self.known.union(also_known), self.possible)}

    def learn(self, changes: set[Change], *, is_stored: bool) -> None:
        """Raises the lower bound."""
        self.known |= changes
        self.possible |= changes
        if is_stored:
            self.stored |= changes

    def observe(self, key: Key, value: Value) -> None:
        """Fixes the outcome of a race or a failed command, after all connected nodes have agreed on it."""
        matches = [change for change in candidates(key, self.known, self.possible) if change.value == value]
        if len(matches) == 1 and value is not None:
            winner = matches[0]
            self.learn({winner}, is_stored=True)
            winner.defeated |= {c for c in self.known if c.key == key and c is not winner and not c.beats(winner)}

    def lose_power(self) -> None:
        """Forgets what was only in memory."""
        self.known = set(self.stored)
        self.settled &= self.stored
