"""Takes the README's picture of the dashboard: three nodes with simulated sensors, after 12 minutes of visitors."""

import contextlib
import math
import shutil
import time
from pathlib import Path

from harness.dashboard import PROJECT, browser, expect, set_password
from harness.hardware import Hardware
from lab import TEST_SITE, Lab
from node import NoAnswer, Node

MINUTES = 12
NAMES = ("pi-ash", "pi-elm", "pi-oak")


def run(node: Node, *words: str) -> None:
    done = node.run_command(*words, "--config", node.config_path, timeout=120)
    assert done.returncode == 0, done.stderr


def visit(lab: Lab, minute: int) -> None:
    """Requests pages for a minute, at a rate that rises and falls over the minutes."""
    end = time.monotonic() + 60
    while time.monotonic() < end:
        with contextlib.suppress(NoAnswer):
            lab.http("/", timeout=1)
        time.sleep(1 / (3 + minute / 4 + 1.5 * math.sin(minute)))


def main() -> None:
    with Lab(3) as lab:
        for node, name, temperature in zip(lab.nodes, NAMES, (47200, 51900, 45600), strict=True):
            node.configuration["node"]["name"] = name
            hardware = Hardware(node)
            hardware.set(temperature=temperature)
            node.start(through=hardware.through)
        lab.wait_until(lambda: all(node.status().signal in ("leader", "member") for node in lab.nodes), "all serve")
        set_password(lab.nodes[0])
        site = shutil.copytree(TEST_SITE, Path(lab.directory) / "new")
        (site / "news.html").write_text("News")
        for minute in range(MINUTES):
            if minute == 3:
                run(lab.nodes[0], "config", "set", "lights.quiet_shows_trouble", "true")
            elif minute == 6:
                run(lab.nodes[0], "publish", str(site))
            elif minute == 9:
                [leader] = lab.holders()
                lab.pull(leader)
            elif minute == 10:
                lab.replug(leader)
            visit(lab, minute)
        # With reduced motion, no light is caught between two flashes.
        with browser(lab, device_scale_factor=1.5, reduced_motion="reduce") as dashboard:
            dashboard.page.set_viewport_size({"width": 1280, "height": 985})
            dashboard.sign_in()
            expect(dashboard.page.locator("#verdict")).to_have_text("All is well.")
            expect(dashboard.page.locator(".led")).to_have_count(6)
            dashboard.wait_loaded()
            dashboard.page.screenshot(path=PROJECT / "docs/pictures/dashboard.png")


if __name__ == "__main__":
    main()
