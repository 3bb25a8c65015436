"""Nodes with the services that sources, backups and restores need, for the dashboard's tests."""

import contextlib
from collections.abc import Iterator
from pathlib import Path

from harness.clock import WITH_THE_TIME
from harness.dashboard import Dashboard, expect
from harness.published_programs import System
from harness.sandboxes import Sandboxes
from harness.storage_helper import StorageHelper
from harness.system_helper import Helper
from node import Node


class Machine:
    """A node's services. They outlive its daemon."""

    def __init__(self, node: Node, stack: contextlib.ExitStack) -> None:
        self.node = node
        self.storage = stack.enter_context(StorageHelper(node))
        self.helper = stack.enter_context(Helper(node))
        self.sandboxes = stack.enter_context(Sandboxes(node))
        self.system = stack.enter_context(contextlib.closing(System(node)))

    def start(self) -> None:
        """Starts the daemon, with a clock that counts as set."""
        environment = self.storage.environment | self.sandboxes.environment
        environment |= {"BRAMBLE_HELPER": self.helper.path, "BRAMBLE_STARTED_APPS": self.system.started}
        self.node.start(through=WITH_THE_TIME, environment=environment)


@contextlib.contextmanager
def machine(node: Node) -> Iterator[Machine]:
    """Starts a node's services, but not the node."""
    with contextlib.ExitStack() as stack:
        yield Machine(node, stack)


def fill(dashboard: Dashboard, values: dict[str, str]) -> None:
    """Types into the controls with these names."""
    for name, value in values.items():
        dashboard.page.locator(f'[name="{name}"]:not([type="file"])').fill(value)


def submit(dashboard: Dashboard, button: str) -> None:
    """Clicks a dialog's button, and waits until that dialog has closed."""
    title = dashboard.dialog.get_by_role("heading").inner_text()
    dashboard.button(button).click()
    expect(dashboard.page.get_by_role("dialog", name=title, exact=True)).to_have_count(0)


def answer(dashboard: Dashboard, button: str, verb: str) -> None:
    """Clicks a dialog's button, and then one in the question that opens on top of that dialog."""
    dashboard.button(button).click()
    dashboard.dialog.nth(1).get_by_role("button", name=verb, exact=True).click()
    expect(dashboard.dialog).to_have_count(1)


def download(dashboard: Dashboard, button: str, folder: Path) -> Path:
    """Clicks a button, and saves the file that it downloads."""
    with dashboard.page.expect_download() as started:
        dashboard.button(button).click()
    path = folder / started.value.suggested_filename
    started.value.save_as(path)
    return path
