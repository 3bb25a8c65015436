"""How to tell from outside that a setting is in force. Each function looks at one node of a `Stage`."""

import contextlib
import json
import os
import socket
import ssl
import subprocess
import time
from collections.abc import Callable

from harness.cables import add_link, cut, mend
from harness.certificates import make_certificate
from harness.clock import WITH_THE_TIME
from harness.cluster_settings import SHARED, add_pages, reload_file, run, write_file
from harness.connections import answers, connect
from harness.floating import active, resign
from harness.git_clone import ENVIRONMENT, SCRIPTS, Clone
from harness.hooks import heard, write_hook
from harness.issuer import DIRECTORY, Issuer
from harness.programs import SETTINGS as APP
from harness.programs import Program, ask, well
from harness.releases import write
from harness.services import program
from harness.sharing import wait_shared
from harness.uploads import API, new_token
from lab import FLOATING, Lab
from namespace import socket_in
from node import Node

HOST, NAME = "blog.example.org", "shop.example.org"
ACCOUNT = {"kid-1": "zWNDZM6eQGHWpSRTPal5eIUYFTu7EajVIoguysqZ9wG44nMEtx3MUAsUDkMTQ12W"}
LARGE = 20_000_000
Effect = Callable[[Node], object]


class Stage(Lab):
    """Three nodes with all that settings act on: an app, a service, a second site, an issuer, a builder and hooks.

    Each node has two more interfaces: eth1 without a link, and eth2 with one."""

    def __init__(self) -> None:
        super().__init__(3, SHARED | {"https": {"issuer": DIRECTORY}})
        self._helpers = contextlib.ExitStack()
        try:
            self._set_up()
        except BaseException:
            self.close()
            raise

    def _set_up(self) -> None:
        self.issuer = Issuer(self, accounts=ACCOUNT, PEBBLE_VA_NOSLEEP="1")
        self.issuer.lead(NAME, FLOATING)
        self.builder = self._start_builder()
        make_certificate(self.directory, "own.example.org")
        write(f"{self.directory}/other/index.html", "other")
        add_pages(*self.nodes)
        for node in self.nodes:
            with open(f"{node.site_path}/large.bin", "wb") as file:
                file.write(bytes(LARGE))
            add_link(node, "eth1")
            cut(node, "eth1")
            add_link(node, "eth2")
            write_hook(node)
            self._helpers.callback(Program(node).kill)
            self._helpers.enter_context(program(node, node.address))
            write_file(node, APP)
            environment = {"SSL_CERT_FILE": self.issuer.trusted, "TZ": "UTC"}
            node.start(through=WITH_THE_TIME, write=False, environment=environment)
        wait_shared(self)
        self.wait_until(lambda: all(well(node) == 3 for node in self.nodes), "the app runs")
        self.token = new_token(self.nodes[0])
        assert run(self.nodes[0], "publish", f"{self.directory}/other", "--site", HOST).returncode == 0

    def _start_builder(self) -> str:
        path = f"{self.directory}/builder"
        os.chmod(self.directory, 0o755)
        os.makedirs(f"{self.directory}/tmp")
        os.chmod(f"{self.directory}/tmp", 0o777)
        listen = ["systemd-socket-activate", "--accept", "--inetd", f"--listen={path}"]
        nobody = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]
        service = subprocess.Popen(
            [*listen, f"--setenv=TMPDIR={self.directory}/tmp", *nobody, f"{SCRIPTS}/build-site"],
            env=ENVIRONMENT,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        self._helpers.callback(service.wait)
        self._helpers.callback(service.kill)
        return path

    def close(self) -> None:
        if hasattr(self, "_helpers"):
            self._helpers.close()
        super().close()


def edit(node: Node, settings: dict[str, object]) -> None:
    """Changes lines of a node's file, by their paths, and reloads. None removes a line."""
    for path, value in settings.items():
        table, key = path.split(".")
        lines = node.configuration.get(table, {}) | {key: value}
        node.configuration[table] = {key: value for key, value in lines.items() if value is not None}
    reload_file(node, APP)


def report(node: Node) -> dict:
    """The node's status."""
    return node.status().report


def floating(key: str, value: object) -> Effect:
    """The first floating address has this in the status."""
    return lambda node: report(node)["floating"][0][key] == value


def responds(path: str, status: int, port: int = 80, **headers: str) -> Effect:
    """A request gets this status."""
    return lambda node: node.lab.http(path, address=node.address, port=port, headers=headers).status == status


# The floating address


def advertisement(lab: Lab) -> bytes:
    """A standard VRRP message on the wire, without its IP header; empty if none comes."""
    with socket_in(lab.client, socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(0x0800)) as wire:
        wire.settimeout(0.1)
        end = time.monotonic() + 0.5
        while time.monotonic() < end:
            with contextlib.suppress(TimeoutError):
                packet = wire.recv(2000)
                if packet[9] == 112:
                    return packet[20 : int.from_bytes(packet[2:4], "big")]
    return b""


def checksum_covers_only_the_message(node: Node) -> bool:
    """The 16-bit words of such a message add up to a multiple of 0xFFFF, and so does the whole."""
    message = advertisement(node.lab)
    return bool(message) and int.from_bytes(message, "big") % 0xFFFF == 0


def set_priority(node: Node, priority: int | None) -> None:
    """Sets a node's priority, and waits until it applies. None is the default."""
    edit(node, {"floating.priority": priority})
    node.lab.wait_until(lambda: floating("priority", priority or 100)(node), "it has the priority")


def is_preempted(node: Node) -> bool:
    """A backup whose priority rises takes over within two seconds."""
    lab = node.lab
    backup = lab.backups(lab.wait_until(lambda: active(lab), "one leads"))[0]
    set_priority(backup, 200)
    end = time.monotonic() + 2
    while active(lab) is not backup and time.monotonic() < end:
        time.sleep(0.05)
    has_taken_over = active(lab) is backup
    set_priority(backup, None)
    return has_taken_over


# The web server


def open_with(node: Node, request: bytes) -> socket.socket:
    """A connection with a small receive buffer, on which this has been sent."""
    wire = socket_in(node.lab.client, socket.AF_INET, socket.SOCK_STREAM)
    wire.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    wire.settimeout(10)
    wire.connect((node.address, 80))
    wire.sendall(request)
    return wire


def download(node: Node, path: str = "/large.bin") -> socket.socket:
    """A download that has begun, and that nobody reads."""
    wire = open_with(node, f"GET {path} HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n".encode())
    wire.recv(1)
    return wire


def read_all(wire: socket.socket, timeout: float) -> bytes | None:
    """All that comes until a connection ends; None if it is silent for so long and stays open."""
    pieces = []
    with wire:
        wire.settimeout(timeout)
        wire.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 20)
        try:
            while piece := wire.recv(1 << 20):
                pieces.append(piece)
        except TimeoutError:
            return None
        except ConnectionError:
            pass
    return b"".join(pieces)


def closes_after(request: bytes) -> Effect:
    """The node closes a connection within three seconds of this."""
    return lambda node: read_all(open_with(node, request), 3) is not None


def drops_a_reader_that_pauses(node: Node) -> bool:
    """A download that pauses for four seconds is cut off."""
    wire = download(node)
    time.sleep(4)
    return len(read_all(wire, 10) or b"") < LARGE


def drops_one_of_many_slow_readers(node: Node) -> bool:
    """Of downloads that fill the node's buffers, one is closed."""
    wires = [download(node, "/guestbook/?bytes=5000000") for _ in range(40)]
    time.sleep(1.5)
    remaining = report(node)["http"]["open_connections"]
    for wire in wires:
        wire.close()
    return remaining < len(wires)


def refuses_one_of(count: int) -> Effect:
    """Of so many open connections, not all are answered."""

    def effect(node: Node) -> bool:
        try:
            wires = connect(node.lab, node, count)
        except ConnectionError:
            return True
        answered = sum(answers(wire) for wire in wires)
        for wire in wires:
            wire.close()
        return answered < count

    return effect


def upload_head(node: Node, size: int) -> bytes:
    """The head of an upload."""
    lines = [f"PUT {API} HTTP/1.1", f"Host: {node.address}", f"Authorization: Bearer {node.lab.token}"]
    return "\r\n".join([*lines, f"Content-Length: {size}", "Connection: close", "", ""]).encode()


def refuses_an_upload_of_5_kb(node: Node) -> bool:
    """It is too large. Otherwise it is refused because it is no archive."""
    return b" 413 " in (read_all(open_with(node, upload_head(node, 5000) + b"x" * 5000), 10) or b"")[:20]


def ends_an_upload_that_pauses(node: Node) -> bool:
    """Within three seconds."""
    return bool(closes_after(upload_head(node, 5000) + b"x")(node))


def drains_at_once(node: Node) -> bool:
    """A drain doesn't wait three seconds for a download."""
    with download(node):
        began = time.monotonic()
        run(node, "drain")
        took = time.monotonic() - began
    assert run(node, "resume").returncode == 0
    wait_shared(node.lab)
    return took < 3


def app_gets(header: str, value: str) -> Effect:
    """The app gets a header that the client sends."""

    def effect(node: Node) -> bool:
        received = dict(ask(node.lab, address=node.address, headers={header: value})["headers"])
        return value in received.get(header.lower(), "")

    return effect


def logs(is_expected: Callable[[str], bool]) -> Effect:
    """The access log gets such a line for a request."""

    def effect(node: Node) -> bool:
        path, marker = f"{node.directory}/access.log", f"/marker-{time.monotonic_ns()}"
        node.lab.http(marker, address=node.address)
        end = time.monotonic() + 3
        while os.path.exists(path) and time.monotonic() < end:
            with open(path, encoding="utf-8") as file:
                if lines := [line for line in file if marker in line and line.endswith("\n")]:
                    return is_expected(lines[0])
            time.sleep(0.1)
        return False

    return effect


def is_json(line: str) -> bool:
    """Whether a line of the access log is JSON."""
    return line.startswith("{") and bool(json.loads(line))


def over_tls(node: Node, port: int = 443, name: str | None = None) -> bytes:
    """The certificate and the response head that a node sends; empty if it doesn't speak TLS there."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with socket_in(node.lab.client, socket.AF_INET, socket.SOCK_STREAM) as wire:
        try:
            wire.settimeout(10)
            wire.connect((node.address, port))
            with context.wrap_socket(wire, server_hostname=name) as secure:
                secure.sendall(b"HEAD / HTTP/1.1\r\nHost: a\r\n\r\n")
                certificate = secure.getpeercert(binary_form=True)
                assert certificate
                return certificate + secure.recv(4096).lower()
        except OSError:
            return b""


def has_certificate(node: Node) -> bool:
    """Browsers accept the node's certificate for the public name."""
    return bool(node.lab.issuer.certificate(node.address, NAME))


# The log, git and hooks


def logs_no_reload(node: Node) -> bool:
    """The notice that the site hasn't changed is left out."""
    before = node.log().count("nothing has changed")
    node.reload()
    time.sleep(1.5)
    return node.log().count("nothing has changed") == before


def push_says(text: str, branch: str = "main") -> Effect:
    """A push says this. It has no index.html, so the site stays as it is."""

    def effect(node: Node) -> bool:
        clone = Clone(node, branch)
        clone.environment["BRAMBLE_BUILDER"] = node.lab.builder
        clone.commit({"notes.txt": str(time.monotonic_ns())})
        return text in clone.git("push", "--force", "pi", branch).stderr

    return effect


def lose_and_regain_link(node: Node) -> None:
    """Takes a node that tracks eth2 through the states fault and backup."""
    cut(node, "eth2")
    node.lab.wait_until(lambda: node.status().states[FLOATING] == "initialize", "it has a fault")
    mend(node, "eth2")
    node.lab.wait_until(lambda: node.status().states[FLOATING] != "initialize", "it has none")
    wait_shared(node.lab)


def take_over(node: Node) -> None:
    """Makes the node become the leader. With equal priorities, two others could keep handing over to each other."""
    lab = node.lab
    set_priority(node, 200)
    lab.wait_until(lambda: (leader := active(lab)) and resign(lab, leader) is node, f"{node.name} takes over")
    set_priority(node, None)


def hook_runs(word: str, cause: Callable[[Node], None]) -> Effect:
    """The hook runs with this argument."""

    def effect(node: Node) -> bool:
        cause(node)
        time.sleep(0.3)
        return any(f" {word} " in line for line in heard(node))

    return effect


def hook_times_out(node: Node) -> bool:
    """A hook that takes a second is stopped."""
    lose_and_regain_link(node)
    time.sleep(1.2)
    return any(hook.get("last", {}).get("result") == "timed_out" for hook in report(node)["hooks"])
