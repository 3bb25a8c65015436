"""The web server's settings reach it: what each one does is tested where it's done."""

import os
import socket
import time

import pytest
from harness.uploads import curl, new_token
from lab import Lab
from namespace import socket_in

SETTINGS = {
    "max_upload": "1 KB",
    "upload_timeout": "2s",
    "answer_timeout": "2s",
    "max_unread": "1 MB",
    "log_short_addresses": True,
}


def connect(lab: Lab) -> socket.socket:
    client = socket_in(lab.client, socket.AF_INET, socket.SOCK_STREAM)
    client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    client.settimeout(30)
    client.connect((lab.nodes[0].address, 80))
    return client


@pytest.mark.short
def test_the_settings_hold():
    with Lab(1) as lab:
        node = lab.nodes[0]
        log = os.path.join(lab.directory, "access.log")
        node.configuration["http"] = {**SETTINGS, "access_log": log}
        node.configuration["site"] |= {"listings": True, "fallback": "index.html"}
        os.makedirs(f"{node.site_path}/papers")
        for name, size in (("papers/one.txt", 3), ("large.bin", 50_000_000)):
            with open(f"{node.site_path}/{name}", "wb") as file:
                file.write(bytes(size))
        node.start()
        lab.wait_formed()

        def get(path: str, **headers: str):
            return lab.http(path, address=node.address, headers=headers)

        assert b"one.txt" in get("/papers/").body
        assert get("/a/page", Accept="text/html").status == 200

        with open(f"{lab.directory}/site.tgz", "wb") as file:
            file.write(os.urandom(5000))
        status, text = curl(lab, None, new_token(node), "-T", "site.tgz")
        assert status == 413, text

        # Whoever takes nothing of an answer loses the connection.
        with connect(lab) as slow:
            slow.sendall(b"GET /large.bin HTTP/1.1\r\nHost: a\r\n\r\n")
            time.sleep(6)
            received = 0
            while piece := slow.recv(1 << 20):
                received += len(piece)
        assert received < 50_000_000

        def logged() -> str:
            with open(log, encoding="utf-8") as file:
                return file.read()

        lab.wait_until(lambda: os.path.exists(log) and "/papers/" in logged(), "it is in the log")
        assert logged().startswith("10.77.0.0 ")
