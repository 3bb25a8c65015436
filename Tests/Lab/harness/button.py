"""Stands in for the input device of a Pi's button: a FIFO with the records that gpio-keys and evdev produce.

The real driver, the overlay and the udev rule are tested in Tests/System/test_card_button.py.
"""

import os
import struct
import time

from node import Node

EV_KEY, KEY_WPS_BUTTON = 1, 0x211
READY = "the button is ready"


class Button:
    """The button of one node. Use it in a `with` statement, and start the node as usual."""

    def __init__(self, node: Node) -> None:
        self.node = node
        self.path = os.path.join(node.directory, "button")
        environment = node.environment()
        node.environment = lambda: {**environment, "BRAMBLE_BUTTON": self.path}  # type: ignore[method-assign]

    def __enter__(self) -> "Button":
        os.mkfifo(self.path)
        self._pipe = os.open(self.path, os.O_RDWR)
        return self

    def __exit__(self, *_: object) -> None:
        os.close(self._pipe)
        os.unlink(self.path)

    def wait_ready(self) -> None:
        self.node.lab.wait_until(lambda: READY in self.node.log(), f"{self.node.name} reads its button")

    def set(self, is_down: bool) -> None:
        """Changes the level now, with contacts that bounce."""
        os.write(self._pipe, self._edge(is_down, time.monotonic()))

    def press(self) -> None:
        """A press of 0.2 s. It is written at once, so that a busy machine can't make it a hold."""
        time.sleep(0.25)
        now = time.monotonic()
        os.write(self._pipe, self._edge(True, now - 0.2) + self._edge(False, now))

    @staticmethod
    def _edge(is_down: bool, end: float) -> bytes:
        records = b""
        for level, earlier in ((is_down, 0.012), (not is_down, 0.006), (is_down, 0)):
            when = divmod(int((end - earlier) * 1e6), 1_000_000)
            records += struct.pack("llHHi", *when, EV_KEY, KEY_WPS_BUTTON, level) + struct.pack("llHHi", *when, 0, 0, 0)
        return records
