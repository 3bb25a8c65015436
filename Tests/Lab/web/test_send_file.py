"""Responses arrive whole and in order, whether the socket takes them at once, in part or not at all."""

import http.client
import os
import socket
import time
from pathlib import Path

import pytest
from namespace import socket_in

SIZES = {"cached": 200_000, "small": 100, "on-disk": 700_000, "large": 2_200_000}


@pytest.mark.parametrize("pipelined", [1, 32], ids=["in turn", "to a full socket"])
@pytest.mark.short
def test_files_arrive_whole(single, pipelined):
    node = single.nodes[0]
    contents = {name: os.urandom(size) for name, size in SIZES.items()}
    for name, content in contents.items():
        Path(node.site_path, name).write_bytes(content)
    node.start()
    single.wait_formed()
    # Each file whole, and a range of it.
    requests = [(name, start) for name in contents for start in (0, 51)] * 4
    with socket_in(single.client, socket.AF_INET, socket.SOCK_STREAM) as wire:
        wire.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 32 << 10)
        wire.settimeout(30)
        wire.connect((node.address, 80))
        stream = wire.makefile("rb")
        for batch in range(0, len(requests), pipelined):
            for name, start in requests[batch : batch + pipelined]:
                lines = f"Range: bytes={start}-\r\n" if start else ""
                wire.sendall(f"GET /{name} HTTP/1.1\r\nHost: a\r\n{lines}\r\n".encode())
                time.sleep(0.001)
            for name, start in requests[batch : batch + pipelined]:
                assert stream.readline().split()[1] == (b"206" if start else b"200")
                size = int(http.client.parse_headers(stream)["Content-Length"])
                assert stream.read(size) == contents[name][start:]
        stream.close()
