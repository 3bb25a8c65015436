"""Apps behind HTTP/2: header bytes pass unchanged, and request bodies use a bounded amount of memory."""

import contextlib
import socket
import sys

import h2.config
import h2.connection
import h2.events
import pytest
from harness.commands import process, shell
from harness.http2_wire import secure_socket
from node import toml

# It sends the request's cookie back, or never reads what comes for /slow.
APP = r"""
import socket, threading
server = socket.create_server(("127.0.0.1", 8000), backlog=4096)
server.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)
held = []
def handle(client):
    head = client.recv(2000)
    if b"/slow" in head:
        return held.append(client)
    cookie = head.partition(b"cookie: ")[2].partition(b"\r\n")[0]
    with client:
        client.sendall(b'HTTP/1.1 200 OK\r\nContent-Disposition: attachment; filename="Gr\xf6\xdfe.pdf"\r\n'
            + b"Connection: close, X-Hop\r\nX-Hop: 1\r\nSet-Cookie: " + cookie + b"\r\nContent-Length: 0\r\n\r\n")
        # Closing with an unread request body would send a reset.
        while client.recv(2000):
            pass
while True:
    threading.Thread(target=handle, args=(server.accept()[0],)).start()
"""
ONE_AT_A_TIME = r"""
from http.server import BaseHTTPRequestHandler, HTTPServer
class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        size = len(self.rfile.read(int(self.headers.get("Content-Length", 0))))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"%d\n" % size)
    do_POST = do_GET
HTTPServer.request_queue_size = 128
HTTPServer(("127.0.0.1", 8000), Handler).serve_forever()
"""


@contextlib.contextmanager
def served(lab):
    node = lab.nodes[0]
    # Else the kernel's buffers hold what the node would.
    assert shell(lab, f"ip netns exec {node.namespace} sysctl -qw net.ipv4.tcp_wmem='4096 4096 4096'").returncode == 0
    with process(node, sys.executable, "-c", APP):
        # On a busy machine, a debug build may need more than the default timeouts for 192 upstream connections.
        app = '[[app]]\nname = "a"\npath = "/a"\nport = 8000\nconnect_timeout = "30s"\nanswer_timeout = "300s"\n'
        node.write_configuration(toml(node.configuration) + app)
        node.start(write=False)
        lab.wait_until(lambda: shell(lab, f"curl -fsk https://{node.address}/a").returncode == 0, "it answers")
        yield node


class Client:
    def __init__(self, lab, node):
        self.node = node
        self.wire = secure_socket(lab.client, node.address)
        self.h2 = h2.connection.H2Connection(h2.config.H2Configuration(header_encoding=None))
        self.h2.initiate_connection()
        self.exchange(30)

    def request(self, method, path, *more):
        stream = self.h2.get_next_available_stream_id()
        fields = [(":method", method), (":scheme", "https"), (":authority", "a"), (":path", path), *more]
        self.h2.send_headers(stream, fields, end_stream=method == "GET")
        return stream

    def exchange(self, timeout):
        self.wire.settimeout(30)
        self.wire.sendall(self.h2.data_to_send())
        self.wire.settimeout(timeout)
        with contextlib.suppress(socket.timeout):
            return self.h2.receive_data(self.wire.recv(1 << 16))
        return []

    def fill(self, streams):
        """Sends as much as flow control allows, and returns how much that was."""
        sent = 0
        for stream in streams:
            while size := min(self.h2.local_flow_control_window(stream), 16384):
                self.h2.send_data(stream, bytes(size))
                sent += size
        events = self.exchange(0.02)
        assert not any(isinstance(event, h2.events.StreamReset) for event in events), f"{events}\n{self.node.log()}"
        return sent


@pytest.mark.short
def test_header_bytes_that_are_not_utf8_pass_in_both_directions(single):
    with served(single) as node:
        client = Client(single, node)
        # The second time, the cookie comes from HPACK's table.
        for _ in range(2):
            client.request("GET", "/a", (b"cookie", b"name=J\xfcrgen"))
            events = []
            while not any(isinstance(event, h2.events.StreamEnded) for event in events):
                events += client.exchange(30)
            fields = dict(next(event for event in events if isinstance(event, h2.events.ResponseReceived)).headers)
            assert fields[b"content-disposition"] == b'attachment; filename="Gr\xf6\xdfe.pdf"'
            assert fields[b"set-cookie"] == b"name=J\xfcrgen" and b"x-hop" not in fields


def test_bodies_for_a_slow_app_are_bounded_for_the_whole_node(single):
    with served(single) as node:
        clients = [Client(single, node) for _ in range(24)]
        streams = [[client.request("POST", "/a/slow") for _ in range(8)] for client in clients]
        total, quiet_rounds = 0, 0
        # If the windows never open, `answer_timeout` resets the streams, and `fill` fails.
        while total <= 12 << 20 or quiet_rounds < 3:
            sent = sum(client.fill(own) for client, own in zip(clients, streams, strict=True))
            total, quiet_rounds = total + sent, 0 if sent else quiet_rounds + 1
            # The pool, each connection's first window, and each stream's socket buffers.
            assert total < (16 << 20) + 24 * (64 << 10) + 192 * (32 << 10)
        assert shell(single, f"curl -fsk --http2 -d a=b https://{node.address}/a").returncode == 0


def test_uploads_that_wait_do_not_hold_up_the_one_that_the_app_reads(single):
    """The app answers one request at a time, as gunicorn's default worker does."""
    node = single.nodes[0]
    with process(node, sys.executable, "-c", ONE_AT_A_TIME):
        node.write_configuration(toml(node.configuration) + '[[app]]\nname = "a"\npath = "/a"\nport = 8000\n')
        node.start(write=False)
        single.wait_until(lambda: shell(single, f"curl -fsk https://{node.address}/a").returncode == 0, "it answers")
        sending = f"curl -fsk -Z --http2 --data-binary @body 'https://{node.address}/a/[1-8]'"
        done = shell(single, f"head -c 8000000 /dev/zero >body; {sending}")
        assert done.stdout.split() == ["8000000"] * 8, done
