#!/usr/bin/python3
"""An app, as people write them: `app.py NAME PORT [ADDRESS]`. It says what it was asked, and misbehaves on request."""

import hashlib
import json
import os
import socket
import socketserver
import sys
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlsplit

NAME = sys.argv[1]
# What is no proper answer, by the path that gets it.
WRONG = {
    "garbage": b"this is no HTTP\r\n\r\n",
    "both-lengths": b"HTTP/1.1 200 OK\r\nContent-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n",
    "two-lengths": b"HTTP/1.1 200 OK\r\nContent-Length: 3\r\nContent-Length: 4\r\n\r\nabcd",
    "short": b"HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nabc",
    "nothing": b"",
    "folded": b"HTTP/1.1 200 OK\r\nX-A: 1\r\n 2\r\nContent-Length: 0\r\n\r\n",
}
# Unusual, and right.
ODD = {
    "until-end": b"HTTP/1.0 200 OK\r\nContent-Type: text/plain\r\n\r\nuntil the end",
    "bare-lines": b"HTTP/1.1 200 OK\nContent-Length: 4\nConnection: close\n\nbare",
    "hints": b"HTTP/1.1 103 Early Hints\r\nLink: </a.css>\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhints",
    "trailers": b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\nX-Sum: 7\r\n\r\n",
    "not-modified": b'HTTP/1.1 304 Not Modified\r\nETag: "a"\r\n\r\n',
}


# A place for each request that is being answered.
BUSY: set[object] = set()


class App(BaseHTTPRequestHandler):
    """Answers with what it was asked."""

    protocol_version = "HTTP/1.1"

    def log_message(self, *_: object) -> None:
        """Says nothing."""

    def do_GET(self) -> None:
        """Whatever the method is."""
        url = urlsplit(self.path)
        last = url.path.rsplit("/", 1)[-1]
        wanted = {name: values[0] for name, values in parse_qs(url.query).items()}
        if self.headers.get("Upgrade") == "echo":
            return self.echo()
        if last in WRONG or last in ODD:
            self.close_connection = True
            self.wfile.write((WRONG | ODD)[last])
            return None
        if last == "half-closed":
            self.wfile.write(ODD["until-end"])
            self.connection.shutdown(socket.SHUT_WR)
            return None
        if last == "crash":
            os._exit(1)
        if last == "early":
            self.close_connection = True
        received = hashlib.sha256()
        size = 0
        for piece in () if last == "early" else self.body():
            received.update(piece)
            size += len(piece)
        # A node's check is no visitor's request, and no limit holds for it.
        if last != "up":
            BUSY.add(self)
        busy = len(BUSY)
        time.sleep(float(wanted.get("wait", {"/slow/": 12, "/stuck/": 600}.get(url.path, 0))))
        BUSY.discard(self)
        if "pieces" in wanted:
            return self.stream(int(wanted["pieces"]), float(wanted.get("pause", 0)))
        text = json.dumps(
            {
                "app": NAME,
                "method": self.command,
                "path": self.requestline.split()[1],
                "size": size,
                "busy": busy,
                "sha256": received.hexdigest(),
                "headers": [[name.lower(), value] for name, value in self.headers.items()],
            }
        ).encode()
        if "bytes" in wanted:
            text = bytes(int(wanted["bytes"]))
        self.send_response(int(wanted.get("status", 500 if url.path == "/broken/" else 200)))
        self.send_header("Content-Length", str(len(text)))
        self.send_header("X-App", NAME)
        if "from" in wanted:
            self.send_header("X-Served-From", wanted["from"])
        self.end_headers()
        if wanted.get("dies") == NAME:
            os._exit(1)
        if wanted.get("stalls") == NAME:
            time.sleep(600)
        if self.command != "HEAD":
            self.wfile.write(text)
        return None

    do_HEAD = do_POST = do_PUT = do_DELETE = do_PATCH = do_OPTIONS = do_PROPFIND = do_GET

    def body(self) -> Iterator[bytes]:
        """The request's body, piece by piece."""
        if self.headers.get("Transfer-Encoding") == "chunked":
            while size := int(self.rfile.readline(), 16):
                yield self.rfile.read(size)
                self.rfile.readline()
            self.rfile.readline()
            return
        left = int(self.headers.get("Content-Length", 0))
        while left:
            piece = self.rfile.read(min(left, 1 << 16))
            left -= len(piece)
            yield piece

    def stream(self, pieces: int, pause: float) -> None:
        """One piece after the other, without saying how many."""
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        for number in range(pieces):
            text = f"data: {NAME} {number}\n\n".encode()
            self.wfile.write(b"%x\r\n%s\r\n" % (len(text), text))
            time.sleep(pause)
        self.wfile.write(b"0\r\n\r\n")

    def echo(self) -> None:
        """Another protocol: whatever comes goes back, in capitals."""
        self.send_response(101)
        self.send_header("Connection", "Upgrade")
        self.send_header("Upgrade", "echo")
        self.end_headers()
        self.close_connection = True
        while text := self.connection.recv(65536):
            self.connection.sendall(text.upper())


if __name__ == "__main__":
    socketserver.TCPServer.request_queue_size = 1024
    ThreadingHTTPServer(((sys.argv + ["127.0.0.1"])[3], int(sys.argv[2])), App).serve_forever()
