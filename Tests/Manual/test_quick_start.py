"""What the README has a new user type, typed."""

import http.client
import signal
import sys
from pathlib import Path

import pytest
from blocks import block
from pages import PROJECT

sys.path.insert(0, str(PROJECT / "Tests" / "Lab"))

from terminal import Terminal  # noqa: E402


def test_the_quick_start_shows_a_page_and_leaves_nothing_running() -> None:
    with Terminal(["bash", "-e", "-c", block("README.md", "make run")], directory=str(PROJECT)) as terminal:
        port = int(terminal.wait_for(r"http://127\.0\.0\.1:(\d+)/.*held by n\d", seconds=480).group(1))
        files = Path(terminal.wait_for(r"--socket (/\S+)/n1/socket").group(1))
        assert files.is_dir()
        page = http.client.HTTPConnection("127.0.0.1", port, timeout=30)
        page.request("GET", "/", headers={"Connection": "close"})
        answer = page.getresponse()
        assert answer.status == 200 and b"<title>" in answer.read()
        terminal.type("\x03")
        # The signal goes to make and to what it runs. That ends with 0, and make may not have noticed more than this.
        assert terminal.wait() in (0, -signal.SIGINT), terminal.end()
        assert not files.exists()
        with pytest.raises(ConnectionRefusedError):
            page.request("GET", "/")
