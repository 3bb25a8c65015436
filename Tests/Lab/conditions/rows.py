"""The rows of the two tables. Each is a function, with a decorator that says what is expected."""

import dataclasses
from collections.abc import Callable, Iterator
from types import ModuleType
from typing import Self, TypeVar

from conditions.scene import Scene

Steps = Iterator[None]
Row = TypeVar("Row")


@dataclasses.dataclass
class Fault:
    """Decorates a generator that starts a home, yields, causes the fault, yields, and repairs it."""

    code: str
    severity: str
    # The fix's action, or the page that it opens.
    button: str
    # The HTTP status that every visitor gets during the fault.
    visitors: int = 200
    nodes: int = 2
    exit_code: int = 1
    # How many subjects have the condition. They share one message.
    subjects: int = 1
    # `alerts.delay` in seconds. It must cover the time between detecting a consequence and detecting its cause.
    delay: int = 2
    # The states of the messages, unless they are none for advice, and else "raised" and "resolved".
    alerts: tuple[str, ...] | None = None
    # The max seconds until the condition begins, and until it ends.
    timeout: int = 90
    short: bool = False

    def __call__(self, steps: Callable[[Scene], Steps]) -> Self:
        self.steps = steps
        return self


@dataclasses.dataclass
class Working:
    """Decorates a function that starts a home."""

    # The HTTP status that visitors get.
    visitors: int = 200
    nodes: int = 1
    # The code of advice that the last node gives.
    advice: str = ""
    # Arguments for `Internet.add_home`.
    router: dict = dataclasses.field(default_factory=dict)

    def __call__(self, start: Callable[[Scene], None]) -> Self:
        self.start = start
        return self


def rows_of(kind: type[Row], *modules: ModuleType) -> dict[str, Row]:
    """The rows in these modules, by the names of their functions."""
    return {name: row for module in modules for name, row in vars(module).items() if isinstance(row, kind)}
