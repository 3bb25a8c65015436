"""The signed apt repository: machines install from it as the manual says, and an upgrade drains first."""

import contextlib
import http.client
import os
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from guestbook import SETTINGS, asked, publish
from lab import FLOATING
from machine import Machine, Rack
from namespace import socket_in
from node import PROJECT, toml
from prober import Prober
from reader import Reader, block
from repack import repacked

CLIENT = "10.77.0.200"
# Far more than the sockets buffer.
LARGE = os.urandom(16 << 20)


@contextlib.contextmanager
def served(rack: Rack, folder: Path):
    """Serves a folder from the lab's client, and yields its URL."""
    folder.mkdir()
    server = ["/usr/bin/python3", "-m", "http.server", "--directory", folder, "8080"]
    with subprocess.Popen(["nsenter", f"--net=/run/netns/{rack.client}", *server]) as process:
        try:
            rack.wait_until(lambda: rack.http(address=CLIENT, port=8080), "the repository is served")
            yield f"http://{CLIENT}:8080"
        finally:
            process.kill()


def start_download(machine: Machine) -> http.client.HTTPResponse | None:
    """Asks the floating address for the large file. Returns the unread answer, if it is this machine's."""
    connection = http.client.HTTPConnection(FLOATING)
    connection.sock = socket_in(machine.lab.client, socket.AF_INET, socket.SOCK_STREAM)
    connection.sock.settimeout(60)
    connection.sock.connect((FLOATING, 80))
    connection.request("GET", "/large.bin", headers={"Connection": "close"})
    answer = connection.getresponse()
    return answer if answer.getheader("X-Served-By") == machine.name else answer.close()


def upgrade_during_download(machine: Machine) -> None:
    rack, before = machine.lab, machine.daemon
    machine.run("apt-get", "--error-on=any", "update", check=True)
    with rack.wait_until(lambda: start_download(machine), "it sends the file") as answer, ThreadPoolExecutor() as pool:
        upgrade = pool.submit(machine.run, "apt-get", "-y", "upgrade", timeout=300, check=True)

        def is_stopping() -> bool:
            return upgrade.done() or machine.shown("ActiveState") == "deactivating"

        rack.wait_until(is_stopping, "apt stops the old version", timeout=240)
        rack.stays_true(lambda: machine.daemon == before and not upgrade.done(), "apt waits for the download", 2)
        assert answer.read() == LARGE
        upgrade.result()
    assert machine.daemon != before


@pytest.mark.short
def test_machines_install_from_the_repository_and_no_request_fails_in_an_upgrade(deb, tmp_path):
    folder = tmp_path / "repository"
    variables = os.environ | {"XDG_CONFIG_HOME": str(tmp_path), "BRAMBLE_APT_KEY": ""}
    # The download is paused until apt stops the daemon.
    timeouts = {"drain_timeout": "60s", "answer_timeout": "300s"}
    settings = {"floating": {"share": None, "share_by": "connection"}, "http": timeouts}
    with Rack(2, settings) as rack, served(rack, folder) as url:
        rack.boot()
        subprocess.run([f"{PROJECT}/image/dist/repository", folder, url, deb], env=variables, check=True)
        for machine in rack.nodes:
            # Debian's mirror is out of reach.
            os.remove(machine.path("/etc/apt/sources.list"))
            machine.write_configuration(toml(machine.configuration) + SETTINGS)
            (tmp_path / machine.name).mkdir()
            reader = Reader(machine, tmp_path / machine.name)
            reader.write_on_pi("bramble.sources", (folder / "bramble.sources").read_text())
            assert "Warning" not in reader.on_pi(block("release.md", "sudo apt update"))
        leader = rack.wait_formed()
        site = Path(leader.path("/root/public"))
        site.mkdir()
        (site / "index.html").write_text("Hello")
        (site / "large.bin").write_bytes(LARGE)
        leader.run("bramble", "publish", "/root/public", check=True, timeout=200)
        assert publish(leader, "one")[0] == 0

        newer = repacked(deb, "99~next", str(tmp_path))
        subprocess.run([f"{PROJECT}/image/dist/repository", folder, url, newer], env=variables, check=True)
        with Prober(rack, patience=30, pause=0.02) as page, Prober(rack, "/guestbook/", patience=30, pause=0.02) as app:
            for machine in [leader, *rack.backups(leader)]:
                upgrade_during_download(machine)
                assert machine.run("dpkg-query", "-W", "-f", "${Version}", "bramble").stdout == "99~next"
                rack.wait_formed()
                rack.wait_until(lambda name=machine.name: rack.http("/").served_by == name, "it has visitors again")
        assert (page.failures, app.failures) == (0, 0) and page.fetched and app.fetched
        assert [asked(machine)["starts"] for machine in rack.nodes] == [1, 1], "the app kept running"
