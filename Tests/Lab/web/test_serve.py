"""`bramble serve`: a folder as it is now, on a machine that has no cluster."""

import gzip
import http.client
import os
import signal
import subprocess

import pytest
from namespace import within


class Served:
    """`bramble serve` in a namespace, with a temporary folder of its own."""

    def __init__(self, lab, *arguments: str):
        self.lab, self.node = lab, lab.nodes[0]
        self.temporary = os.path.join(self.node.directory, "tmp")
        os.makedirs(self.temporary, exist_ok=True)
        self.process = subprocess.Popen(
            self.node.command("serve", *arguments, self.node.site_path),
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            env={**os.environ, "TMPDIR": self.temporary},
        )
        self.first = self.process.stdout.readline()

    def get(
        self, path: str, port: int = 8000, **headers: str
    ) -> http.client.HTTPResponse:
        """The answer, whose body has been read into `content`."""

        def ask() -> http.client.HTTPResponse:
            wire = http.client.HTTPConnection("127.0.0.1", port, timeout=20)
            wire.request("GET", path, headers=headers)
            answer = wire.getresponse()
            answer.content = answer.read()
            return answer

        return within(self.node.namespace, ask)

    def stop(self) -> int:
        """As Ctrl-C does it."""
        self.process.send_signal(signal.SIGINT)
        self.process.stdout.read()
        return self.process.wait(30)


def write(node, path: str, text: str) -> None:
    """Writes a file of the site."""
    with open(os.path.join(node.site_path, path), "w", encoding="utf-8") as file:
        file.write(text)


@pytest.mark.short
def test_a_folder_is_served_by_its_rules_and_changes_at_once(single):
    node = single.nodes[0]
    long = "<p>a page</p>\n" * 200
    write(node, "about.html", long)
    write(node, "404.html", "lost")
    write(node, "_redirects", "/old /about\n/bad /x 999\n")
    write(node, "_headers", "/*\n  X-Mine: yes\n")
    served = Served(single)
    try:
        assert "http://127.0.0.1:8000/" in served.first
        assert "_redirects, line 2" in served.process.stdout.readline()
        assert (
            served.get("/about").content,
            served.get("/about").headers["X-Mine"],
        ) == (long.encode(), "yes")
        assert (served.get("/old").status, served.get("/nothing").content) == (
            301,
            b"lost",
        )
        packed = served.get("/about", **{"Accept-Encoding": "gzip"})
        assert (
            packed.headers["Content-Encoding"] == "gzip"
            and gzip.decompress(packed.content) == long.encode()
        )
        # Caches need to know of the compressed version from each answer.
        part = served.get("/about", Range="bytes=0-9")
        assert (part.status, part.headers["Vary"]) == (206, "Accept-Encoding")
        for page in ("one", "two", "three"):
            write(node, "about.html", page)
            single.wait_until(
                lambda page=page: served.get("/about").content == page.encode(),
                "it is there",
            )

        # Another one finds a port of its own, and one that was asked for is said to be taken.
        other = Served(single)
        assert "http://127.0.0.1:8001/" in other.first
        assert other.get("/about", port=8001).status == 200
        assert other.stop() == 0
        assert "port 8000 is in use" in Served(single, "--port", "8000").first
    finally:
        assert served.stop() == 0
    assert os.listdir(served.temporary) == []


def test_what_a_killed_one_has_left_is_removed_by_the_next(single):
    served = Served(single)
    served.process.kill()
    served.process.wait()
    assert len(os.listdir(served.temporary)) == 1
    after = Served(single)
    assert len(os.listdir(served.temporary)) == 1
    assert after.stop() == 0
    assert os.listdir(served.temporary) == []
