"""Sites and programs for the dashboard's tests, and the ways in which they get there."""

import io
import json
import re
import zipfile
from pathlib import Path
from typing import Any

from harness.dashboard import PORT, Dashboard
from lab import Answer
from node import Node

# Without a slash, so that it can be a file's name.
MARKUP = "<img src=x onerror=alert(1)>"


def make_folder(folder: Path, files: dict[str, bytes]) -> Path:
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)
    return folder


def zipped(files: dict[str, bytes]) -> bytes:
    """Pages are deflated, and all other files are stored."""
    output = io.BytesIO()
    with zipfile.ZipFile(output, "w") as archive:
        for name, content in files.items():
            archive.writestr(name, content, zipfile.ZIP_DEFLATED if name.endswith(".html") else zipfile.ZIP_STORED)
    return output.getvalue()


def unzipped(content: bytes) -> dict[str, bytes]:
    with zipfile.ZipFile(io.BytesIO(content)) as archive:
        return {name: archive.read(name) for name in archive.namelist()}


def send(node: Node, token: str, method: str, path: str, body: bytes | None = None) -> Answer:
    """A request to a node's API, with bytes as its body."""
    return node.lab.http(path, node.address, method, {"Authorization": f"Bearer {token}"}, PORT, 600, body)


def succeeds(node: Node, token: str, method: str, path: str, body: bytes | None = None) -> Any:  # noqa: ANN401
    answer = send(node, token, method, path, body)
    assert answer.status == 200, (answer.status, answer.body)
    return json.loads(answer.body)


def refusal(node: Node, token: str, method: str, path: str, body: bytes | None = None) -> tuple[int, str]:
    """The status and the error's code."""
    answer = send(node, token, method, path, body)
    assert answer.status != 200, answer.body
    return answer.status, json.loads(answer.body)["error"]["code"]


def drop(dashboard: Dashboard, *paths: Path) -> None:
    """Drags folders or files from the desktop onto the box."""
    box = dashboard.page.locator(".upload")
    box.scroll_into_view_if_needed()
    place = box.bounding_box()
    session = dashboard.page.context.new_cdp_session(dashboard.page)
    data = {"items": [], "files": [str(path) for path in paths], "dragOperationsMask": 1}
    for kind in ("dragEnter", "dragOver", "drop"):
        session.send(
            "Input.dispatchDragEvent", {"type": kind, "x": place["x"] + 40, "y": place["y"] + 40, "data": data}
        )
    session.detach()


def choose(dashboard: Dashboard, path: Path) -> None:
    """Picks a folder or an archive with the box's buttons, as on a phone."""
    with dashboard.page.expect_file_chooser() as chooser:
        name = re.compile("Choose a folder" if path.is_dir() else "Choose a (zip|file)")
        dashboard.page.get_by_role("button", name=name).click()
    chooser.value.set_files(path)


def confirm(dashboard: Dashboard, button: str, verb: str) -> None:
    """Clicks a button, and then the one in its dialog."""
    dashboard.button(button).click()
    dashboard.dialog.get_by_role("button", name=verb, exact=True).click()
    dashboard.dialog.wait_for(state="detached")
