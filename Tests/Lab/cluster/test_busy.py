"""Visitors keep a leader busy, and it stays the leader."""

import fcntl
import itertools
import resource
import socket
import subprocess
import time
from typing import Self

import pytest
from lab import FLOATING, Lab
from namespace import socket_in
from web.conformance import SLOW, run, start

# Seconds between advertisements, by default.
INTERVAL = 0.02
# After this gap, a VRRP backup takes over.
MAX_GAP = 3 * INTERVAL
SECONDS = 12


class Advertisements:
    """When they pass the client's place on the wire, by the kernel's clock, in a `with` statement."""

    def __init__(self, lab: Lab):
        command = [
            "nsenter",
            f"--net=/run/netns/{lab.client}",
            "--",
            "tcpdump",
            "-tt",
            "-n",
            "-l",
            "-i",
            "eth0",
            "vrrp",
        ]
        self._process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        # The output is read only at the end, and the default pipe holds just twelve seconds of it.
        fcntl.fcntl(self._process.stdout, fcntl.F_SETPIPE_SZ, 1 << 20)
        self.gaps: list[float] = []

    def __enter__(self):
        # It says so when it listens.
        for line in self._process.stderr:
            if line.startswith("listening"):
                return self
        raise AssertionError("tcpdump has ended")

    def __exit__(self, *_):
        self._process.terminate()
        printed, _ = self._process.communicate()
        times = [float(line.split()[0]) for line in printed.splitlines() if line[:1].isdigit()]
        self.gaps = [later - earlier for earlier, later in itertools.pairwise(times)]


def in_background(lab: Lab, *command: str) -> subprocess.Popen:
    inside = ["nsenter", f"--net=/run/netns/{lab.client}", "--", *command]
    return subprocess.Popen(inside, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


@pytest.fixture
def standard():
    """A node whose advertisements are as every VRRP router's, so that tcpdump knows them."""
    with Lab(1, {"floating": {"mode": "standard"}}) as lab:
        yield lab


@pytest.mark.alone
def test_a_thousand_slow_visitors_and_all_the_load_there_is_delay_no_advertisement(standard):
    start(standard)
    page = f"http://{FLOATING}/"
    slow = [
        in_background(standard, "slowhttptest", *kind.options, "-c", "500", "-r", "500", "-l", str(SECONDS), "-u", page)
        for kind in (SLOW[0], SLOW[2])
    ]
    with Advertisements(standard) as heard:
        time.sleep(2)
        said = run(standard, "h2load", "--h1", "-c", "32", "-D", str(SECONDS - 4), page)
    for process in slow:
        process.wait()
    assert " 0 failed, 0 errored, 0 timeout" in said, said
    assert len(heard.gaps) > SECONDS / INTERVAL / 2
    assert max(heard.gaps) < MAX_GAP


@pytest.mark.alone
@pytest.mark.short
def test_a_leader_with_more_requests_than_it_can_answer_at_once_keeps_the_address(single):
    start(single)
    load = in_background(single, "h2load", "-c", "300", "-m", "100", "-D", "600", f"https://{FLOATING}/")
    try:
        single.stays_true(lambda: single.holders() == single.nodes, "it has the address", SECONDS)
        assert load.poll() is None
    finally:
        load.kill()
        load.wait()


class SlowDownloads:
    """Clients that take a kilobyte a second of a large file, in a `with` statement."""

    def __init__(self, lab: Lab, path: str, count: int):
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, max(soft, 2 * count)), hard))
        self._clients = [socket_in(lab.client, socket.AF_INET, socket.SOCK_STREAM) for _ in range(count)]
        for client in self._clients:
            client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            client.connect((FLOATING, 80))
            client.sendall(f"GET {path} HTTP/1.1\r\nHost: a\r\n\r\n".encode())

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for client in self._clients:
            client.close()

    def go_on(self, seconds: float) -> None:
        """Takes more for so long."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            for client in self._clients:
                assert client.recv(1024), "the node has ended a download"
            time.sleep(1)


@pytest.mark.slow
@pytest.mark.alone
def test_nearly_ten_thousand_slow_downloads_delay_no_advertisement():
    # More would need more open files than containers usually allow: each has a connection and a file.
    most = 9_900
    settings = {
        "floating": {"mode": "standard"},
        "http": {"max_connections": 2 * most, "max_connections_per_visitor": 2 * most},
    }
    with Lab(1, settings) as lab:
        with open(f"{lab.nodes[0].site_path}/large.bin", "wb") as file:
            file.write(bytes(range(256)) * 40_000)
        start(lab)
        with SlowDownloads(lab, "/large.bin", most) as clients, Advertisements(lab) as heard:
            clients.go_on(SECONDS)
            assert lab.nodes[0].status().report["http"]["requests_in_flight"] >= most
    assert len(heard.gaps) > SECONDS / INTERVAL / 2
    assert max(heard.gaps) < MAX_GAP
