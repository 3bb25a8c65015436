"""What a faulty system does to a node while it runs. `card.py` applies the fault that a bundle names."""

import contextlib
import socket
import socketserver
import subprocess
import threading
from collections.abc import Callable, Iterator

from namespace import socket_in, within
from node import Node

RELAY_PORT = 8099
# The relay's own connections have this mark, and aren't redirected.
MARK = 0x5A0000
# Seconds: longer than a node waits for its peers at the start.
NETWORK_DELAY = 12


@contextlib.contextmanager
def _rules(node: Node, chains: str) -> Iterator[None]:
    nft = ["ip", "netns", "exec", node.namespace, "nft"]
    subprocess.run([*nft, "-f", "-"], input=f"table ip fault {{\n{chains}\n}}\n", text=True, check=True)
    try:
        yield
    finally:
        subprocess.run([*nft, "delete", "table", "ip", "fault"], check=True)


@contextlib.contextmanager
def dead_network(node: Node) -> Iterator[None]:
    """The link is up, and no packet passes."""
    node.lab.blackhole(node)
    try:
        yield
    finally:
        node.lab.unblackhole(node)


@contextlib.contextmanager
def late_network(node: Node) -> Iterator[None]:
    """Packets pass only after a while. The system is good otherwise."""
    timer = threading.Timer(NETWORK_DELAY, node.lab.unblackhole, [node])
    with dead_network(node):
        timer.start()
        try:
            yield
        finally:
            timer.cancel()


def no_https(node: Node) -> contextlib.AbstractContextManager[None]:
    """The HTTPS port refuses connections."""
    return _rules(node, "chain input { type filter hook input priority 0; tcp dport 443 reject with tcp reset; }")


def wrong_pages(node: Node, host: bytes = b"") -> contextlib.AbstractContextManager[None]:
    """Port 80 sends the right status and headers, and bodies in the wrong case; with `host`, only for that host."""

    def garble(request: bytes, response: bytes) -> bytes:
        head, separator, body = response.partition(b"\r\n\r\n")
        return response if b" /.bramble/" in request or host not in request else head + separator + body.swapcase()

    return _relay(node, garble)


def wrong_types(node: Node) -> contextlib.AbstractContextManager[None]:
    """Port 80 sends HTML as plain text, so browsers show its source."""
    return _relay(node, lambda _, response: response.replace(b": text/html", b": text/plain", 1))


@contextlib.contextmanager
def _relay(node: Node, change: Callable[[bytes, bytes], bytes]) -> Iterator[None]:
    """Passes each request for port 80 to the daemon, and its response through `change`."""

    class Handler(socketserver.StreamRequestHandler):
        timeout = 5

        def handle(self) -> None:
            with contextlib.suppress(OSError), socket_in(node.namespace, socket.AF_INET, socket.SOCK_STREAM) as daemon:
                request = b""
                while (line := self.rfile.readline()).strip():
                    request += line
                daemon.settimeout(self.timeout)
                daemon.setsockopt(socket.SOL_SOCKET, socket.SO_MARK, MARK)
                daemon.connect(("127.0.0.1", 80))
                daemon.sendall(request + b"Connection: close\r\n\r\n")
                with daemon.makefile("rb") as response:
                    self.wfile.write(change(request, response.read()))

    class Server(socketserver.ThreadingTCPServer):
        allow_reuse_address = True
        request_queue_size = 64

    server = within(node.namespace, lambda: Server(("", RELAY_PORT), Handler))
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05})
    redirect = f"fib daddr type local tcp dport 80 meta mark != {MARK} redirect to {RELAY_PORT};"
    chains = [f"chain {hook} {{ type nat hook {hook} priority -100; {redirect} }}" for hook in ("prerouting", "output")]
    thread.start()
    try:
        with _rules(node, "\n".join(chains)):
            yield
    finally:
        server.shutdown()
        thread.join()
        server.server_close()


FAULTS: dict[str, Callable[[Node], contextlib.AbstractContextManager[None]]] = {
    "network": dead_network,
    "late-network": late_network,
    "pages": wrong_pages,
    "types": wrong_types,
    "blog-pages": lambda node: wrong_pages(node, b"blog.example.org"),
    "https": no_https,
}
