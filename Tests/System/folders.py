"""A guestbook in SQLite whose folder follows it, and a client that writes numbered rows to it."""

import contextlib
import glob
import http.client
import json
import sqlite3
import tarfile
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any, cast

from databases import DataSite
from machine import Machine
from node import NoAnswer

PROGRAM = """#!/usr/bin/python3
import json, os, sqlite3, subprocess, time
from http.server import BaseHTTPRequestHandler, HTTPServer

STARTED = time.time()
os.chdir(os.environ["STATE_DIRECTORY"])
book = sqlite3.connect("book.db", autocommit=True)
book.executescript("pragma synchronous = extra; create table if not exists rows (n int primary key)")

class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        text, output = self.rfile.read(int(self.headers["Content-Length"])).decode(), ""
        if text.isdigit():
            book.execute("insert into rows values (?)", [int(text)])
        else:
            output = subprocess.getoutput(text)
        body = json.dumps({"started": STARTED, "output": output}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *arguments):
        pass

HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
"""


class Book:
    """The app, and what its owner sees of its folder."""

    def __init__(self, site: DataSite, name: str = "book") -> None:
        self.site, self.rack, self.name = site, site.rack, name

    def add(self, port: int = 8000, **fields: object) -> "Book":
        self.site.add(self.name, port=port, **{"data": "follow", "data_size": "64MB", "data_interval": "5s"} | fields)
        self.site.bramble("app", "publish", self.name, self.program(PROGRAM))
        return self

    def program(self, text: str) -> str:
        folder = self.site.folder(self.name, {"run": text})
        self.site.first.run("chmod", "+x", f"{folder}/run", check=True)
        return folder

    def post(self, text: str, machine: Machine | None = None) -> dict[str, Any]:
        address = {"address": machine.address} if machine else {}
        answer = self.rack.http(f"/{self.name}/", method="POST", body=text.encode(), timeout=20, **address)
        if answer.status != 200:
            raise NoAnswer(f"status {answer.status}")
        return cast(dict[str, Any], json.loads(answer.body))

    def run(self, command: str, machine: Machine | None = None) -> str:
        """Runs a shell command as the app, in its folder."""
        return str(self.post(command, machine or self.site.first)["output"])

    def status(self, machine: Machine | None = None) -> dict[str, Any]:
        return next((it for it in self.site.data(machine).get("folders", []) if it["app"] == self.name), {})

    def versions(self, kind: str) -> list[dict[str, Any]]:
        return [version for version in self.status()["versions"] if version["kind"] == kind]

    def kept_rows(self) -> set[int]:
        """The rows of a kept version. A node lists another one's after its next poll."""
        return self.rows(self.rack.wait_until(lambda: self.versions("kept"), "a version is kept")[0]["id"])

    def wait_copies(self, *machines: Machine) -> Machine:
        """Waits until exactly these nodes, or all, have a current copy, and the app answers. Returns its owner."""
        expected = {machine.name: machine for machine in machines or self.site.machines}

        def find_owner() -> Machine | None:
            status = self.status(next(iter(expected.values())))
            states = {copy["name"]: copy["state"] for copy in status.get("copies", [])}
            owner = next((name for name, state in states.items() if state == "owner"), "")
            has_votes = len(expected) < 3 or "by itself" in status.get("note", "")
            is_settled = has_votes and states == dict.fromkeys(expected, "current") | {owner: "owner"}
            return expected[owner] if is_settled and owner and self.run("echo up", expected[owner]) else None

        return cast(Machine, self.rack.wait_until(find_owner, f"{', '.join(expected)} have the folder", 180))

    def wait_saved(self, *machines: Machine) -> None:
        """Waits until the other copies have what the app has now."""
        since = time.time() + 1

        def is_saved() -> bool:
            self.run("date >tick")
            return any(copy.get("time", 0) > since for copy in self.status()["copies"])

        self.rack.wait_until(is_saved, "there is a new snapshot", 60)
        self.wait_copies(*machines)

    def download(self, *version: str) -> dict[str, bytes]:
        command = f"bramble folder download {self.name} {' '.join(version)} >/root/folder.tar"
        self.site.first.run("sh", "-ec", command, check=True)
        with tarfile.open(self.site.first.path("/root/folder.tar")) as tar:
            return {it.name.removeprefix("./"): cast(Any, tar.extractfile(it)).read() for it in tar if it.isfile()}

    def rows(self, *version: str) -> set[int]:
        """The rows in a version, which must be undamaged."""
        with tempfile.TemporaryDirectory() as folder:
            for name, content in self.download(*version).items():
                Path(folder, name).write_bytes(content)
            with contextlib.closing(sqlite3.connect(f"{folder}/book.db")) as book:
                assert book.execute("pragma integrity_check").fetchall() == [("ok",)]
                return {number for (number,) in book.execute("select n from rows")}

    def runs_on(self, machine: Machine) -> bool:
        """Whether the app has a process there."""
        for path in glob.glob(f"{machine.cgroup}/*/system.slice/*/bramble-app@{self.name}.service/cgroup.procs"):
            with contextlib.suppress(OSError):
                return bool(Path(path).read_text(encoding="ascii"))
        return False

    @contextlib.contextmanager
    def writing(self) -> Iterator["Writer"]:
        """Writes rows through the floating address, and fails if two copies of the app ever run."""
        writer = Writer(self)
        threads = [threading.Thread(target=target, daemon=True) for target in (writer.write, writer.watch)]
        for thread in threads:
            thread.start()
        try:
            writer.wait_for_writes()
            yield writer
            writer.wait_for_writes()
        finally:
            writer.is_stopped = True
            for thread in threads:
                thread.join(100)
        assert writer.copies_seen == 1, f"{writer.copies_seen} copies have run at once"
        assert writer.starts == sorted(writer.starts), "an earlier copy has answered after a later one"


class Writer:
    """A client in the LAN."""

    def __init__(self, book: Book) -> None:
        self.book, self.is_stopped, self.copies_seen = book, False, 0
        self.failures: list[str] = []
        # The time of each row's commit, and when the copy that made it had started.
        self.confirmed: dict[int, float] = {}
        self.starts: list[float] = []
        # A frozen machine has processes, but they don't run.
        self.frozen: set[Machine] = set()

    def write(self) -> None:
        number = 0
        while not self.is_stopped:
            number += 1
            try:
                self.starts.append(self.book.post(str(number))["started"])
                self.confirmed[number] = time.time()
            except (NoAnswer, OSError, http.client.HTTPException) as error:
                self.failures.append(f"{time.strftime('%X')} {error}")
            time.sleep(0.05)

    def watch(self) -> None:
        while not self.is_stopped:
            machines = [machine for machine in self.book.site.machines if machine not in self.frozen]
            self.copies_seen = max(self.copies_seen, sum(map(self.book.runs_on, machines)))
            time.sleep(0.05)

    def wait_for_writes(self) -> None:
        count = len(self.confirmed)
        self.book.rack.wait_until(lambda: len(self.confirmed) > count + 10, "writes work", 180)

    def rows_before(self, moment: float) -> set[int]:
        return {number for number, at in list(self.confirmed.items()) if at < moment}

    def longest_pause(self, since: float) -> float:
        times = [since, *(at for at in list(self.confirmed.values()) if at > since)]
        return max(later - earlier for earlier, later in zip(times, times[1:], strict=False))
