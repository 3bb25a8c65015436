"""The manual's guestbook, in Node.js and then in Python, published and run by systemd."""

import pytest
from reader import Reader, block

pytestmark = pytest.mark.short


def test_the_guestbook_is_published_in_both_languages(installed, tmp_path):
    reader = Reader(installed, tmp_path)
    reader.add_settings(block("run-an-app.md", "# where your program listens"))
    reader.on_pi("sudo systemctl reload bramble")
    installed.lab.wait_until(lambda: installed.status().report.get("apps"), "it knows the app")
    for run, name, program, greeting in [
        (block("apps.md", "exec node"), "server.js", block("apps.md", "// server.js"), "Hello, 10.77.0.200!"),
        (block("apps.md", "exec python3"), "server.py", block("apps.md", "# server.py"), "Hello!"),
    ]:
        reader.write_on_pi("guestbook-folder/run", run)
        reader.write_on_pi(f"guestbook-folder/{name}", program)
        reader.on_pi(block("run-an-app.md", "chmod +x"))
        installed.lab.wait_until(lambda words=greeting: reader.sees(words, "/guestbook"), f"{name} answers")
