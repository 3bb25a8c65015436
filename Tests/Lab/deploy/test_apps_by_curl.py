"""Uploads of an app's program to the visitors' ports."""

import os
import subprocess
import sys

import pytest
from harness.dashboard_access import scoped_token
from harness.programs import ask
from harness.published_programs import cluster
from harness.uploads import new_token
from lab import FLOATING
from node import PROJECT

sys.path.append(f"{PROJECT}/Tests/Manual")
from blocks import block  # noqa: E402


@pytest.mark.short
def test_only_a_token_for_the_app_publishes_its_program(single, program):
    with cluster(single) as node:
        folder = program("guestbook-folder")
        archive = subprocess.run(["tar", "cz", "-C", folder, "."], capture_output=True, check=True).stdout

        def status(token: str, path: str = "apps/guestbook", body: bytes = archive, **headers: str) -> int:
            headers["Authorization"] = f"Bearer {token}"
            return single.http(f"/.bramble/api/{path}", FLOATING, "PUT", headers, timeout=60, body=body).status

        unscoped, shop = new_token(node), scoped_token(node, "app:shop")
        others = [unscoped, shop, *(scoped_token(node, scope) for scope in ("site", "read", "admin"))]
        assert [status(token) for token in others] == [403] * 5 and status("wrong") == 401
        assert status(unscoped, "sites/guestbook.bramble-app") == 422 and status(shop, "apps/shop") == 404

        script = f'sudo() {{ shift; {" ".join(node.command())} "$@" --socket {node.socket_path}; }}\n'
        script += f"TOKEN=$({block('upload.md', 'app:guestbook').strip()})\necho $TOKEN\n"
        script += block("upload.md", "api/apps").replace("bramble.local", FLOATING)
        command = ["nsenter", f"--net=/run/netns/{single.client}", "--", "bash", "-ec", script]
        done = subprocess.run(command, cwd=os.path.dirname(folder), capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
        token, answer = done.stdout.splitlines()
        assert answer.startswith("Release 1 of guestbook is published.")
        single.wait_until(lambda: single.http("/guestbook/").status == 200, "it runs")
        assert ask(single)["app"] == "guestbook-folder"
        assert status(token, "site") == status(token, "apps/shop") == 403 and status(token, body=b"junk") == 422
        assert status(token, **{"X-Forwarded-For": "203.0.113.9"}) == 403, "not in plain text from outside"
