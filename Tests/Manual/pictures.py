"""Makes the README's pictures: `make run` in a terminal, and its page in Chromium."""

import html
import re
import subprocess
import sys
import tempfile
from pathlib import Path

PROJECT = Path(__file__).resolve().parents[2]
PICTURES = PROJECT / "docs" / "pictures"
sys.path.insert(0, str(PROJECT / "Tests" / "Lab"))

from terminal import Terminal  # noqa: E402

STYLES = {"1": "font-weight: bold", "2": "opacity: .6", "31": "color: #f66", "32": "color: #5d5", "33": "color: #ec4"}
SCREEN = """<!doctype html><meta charset="utf-8">
<body style="margin: 0; background: #1b1e24"><pre style="margin: 0; padding: 4px 8px; color: #eee; font: 15px/20px 'DejaVu Sans Mono'">"""


def photograph(terminal: Terminal, address: str, name: str, width: int, height: int) -> None:
    """Has Chromium take a picture of a page, after a while in which the page is alive. A terminal that nobody reads stops."""
    with tempfile.TemporaryDirectory() as profile:
        browser = subprocess.Popen(["chromium", "--headless", "--no-sandbox", "--hide-scrollbars", "--force-device-scale-factor=2",
                        f"--user-data-dir={profile}", f"--window-size={width},{height}", "--virtual-time-budget=20000",
                        f"--screenshot={PICTURES / name}", address], stderr=subprocess.DEVNULL)
        while browser.poll() is None:
            pull_the_leader(terminal)
        assert browser.returncode == 0


def pull_the_leader(terminal: Terminal) -> None:
    """Pulls its cable once it has served a while and all others are there, so that the pictures show a takeover."""
    screen = "\n".join(terminal.screen())
    leader = re.search(r"▶n(\d) .* leader +(\d+)", screen)
    if leader and int(leader.group(2)) > 45 and screen.count(" running ") == 3:
        terminal.type(leader.group(1))
        # The same key would plug it in again.
        terminal.wait_for(r"^ .n\d .* cable pulled")


def as_page(frame: str) -> str:
    """A screen with its colours, in HTML."""
    frame = re.sub(r"\x1b\[[KJ]|\r", "", frame)
    parts = re.split(r"\x1b\[(\d+)m", frame)
    text = html.escape(parts[0])
    for code, words in zip(parts[1::2], parts[2::2]):
        text += f'<span style="{STYLES.get(code, "")}">{html.escape(words)}</span>'
    return SCREEN + text.rstrip() + "</pre>"


def take_pictures() -> bool:
    """Runs three nodes, and takes both pictures. They show a takeover only if the leader got the browser's requests."""
    PICTURES.mkdir(exist_ok=True)
    with Terminal(["make", "run"], columns=92, lines=24, directory=str(PROJECT)) as terminal:
        address = terminal.wait_for(r"(http://127\.0\.0\.1:\d+/).*held by n\d", seconds=600).group(1)
        terminal.wait_for(r"n1 .*alive.*alive\s*\n.*n2 .*alive.*alive\s*\n.*n3 .*alive.*alive")
        terminal.wait_for(r"password [0-9a-f]{12}")
        photograph(terminal, address, "page.png", 760, 920)
        with tempfile.NamedTemporaryFile("w", suffix=".html", encoding="utf-8") as page:
            page.write(as_page(terminal.frame()))
            page.flush()
            photograph(terminal, f"file://{page.name}", "run.png", 800, 385)
        shows_takeover = "cable pulled" in terminal.frame()
        terminal.type("q")
        terminal.wait()
    return shows_takeover


def main() -> None:
    assert any(take_pictures() for _ in range(20)), "no picture shows a takeover"


if __name__ == "__main__":
    main()
