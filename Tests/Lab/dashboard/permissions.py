"""Reads Tests/permissions.txt, and finds the actions that it must have."""

import json
import re
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from node import PROJECT

ALLOWED, REFUSED, NOT_TRIED = "x", ".", "-"


class Row(NamedTuple):
    """A request, each caller's cell, and a pattern for the reply to an allowed caller."""

    request: str
    cells: dict[str, str]
    pattern: str


def table(name: str) -> list[Row]:
    """The rows of a table. Its line of callers may be repeated."""
    text = Path(PROJECT, "Tests/permissions.txt").read_text(encoding="utf-8")
    header, *lines = text.split(f"\n[{name}]\n")[1].split("\n[")[0].splitlines()
    callers, rows = header.split(), []
    for line in lines:
        if line and line != header and not line.startswith("#"):
            *cells, rest = line.split(maxsplit=len(callers))
            assert set(cells) <= {ALLOWED, REFUSED, NOT_TRIED}, line
            request, _, pattern = rest.partition(" => ")
            rows.append(Row(request, dict(zip(callers, cells, strict=True)), pattern))
    return rows


def differences(name: str, caller: str, attempt: Callable[[Row], tuple[str, str]]) -> list[str]:
    """Tries one column of a table. `attempt` returns the cell that it has observed, and the reply."""
    found = []
    for row in table(name):
        if row.cells[caller] != NOT_TRIED:
            cell, reply = attempt(row)
            if cell != row.cells[caller]:
                found.append(f"[{name}] {caller}: {row.request} is {cell}, not {row.cells[caller]}: {reply[:300]}")
    return found


def command_of(line: str) -> str:
    """The command of a request line, with its action if it has one: "status", "update start"."""
    request = json.loads(line)
    command = request["command"]
    details = request.get(command, {})
    action = next(iter(details)) if command in ("access", "drill") else details.get("action", request.get("wish"))
    return f"{command} {action}" if action else command


def declared_actions() -> set[str]:
    """The actions of the operations that have several, as `command_of` names them. A unit test covers the others."""

    def block(source: str, opening: str) -> str:
        match = re.search(rf"^( *)[\w ]*{opening}.*\n((?:.*\n)*?)\1}}", source, re.M)
        return re.sub(f"(?m)^{match[1]}", "", match[2]) if match else ""

    def labels(switch: str) -> list[str]:
        return re.findall(r'"(\w+)"', " ".join(re.findall("(?m)^case ([^:]*):", switch)))

    def cases(enum: str) -> list[str]:
        lists = re.findall("(?m)^    case (.*)", re.sub(r"\(.*\)", "", enum))
        return [case.split()[-1].strip('"') for each in lists for case in each.split(",")]

    sources = [path.read_text(encoding="utf-8") for path in Path(PROJECT, "Sources").rglob("*.swift")]
    pattern = r'signature = Signature\.(?:nested|flat(?=\("pair"))\(\s*"(\w+)"(?!, action)'
    files = {command: source for source in sources for command in re.findall(pattern, source)}
    actions = {command: cases(block(source, "enum Action")) for command, source in files.items()} | {
        "access": cases(block(files["access"], "enum CodingKeys")),
        "config": labels(block(files["config"], "switch action")),
        "drill": cases(block(files["drill"], "enum DrillRequest")),
    }
    return {f"{command} {action}" for command in actions for action in actions[command]}
