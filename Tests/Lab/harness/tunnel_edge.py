"""A stand-in for Cloudflare's edge and for its releases at GitHub: `tunnel_edge.py FOLDER CERTIFICATE KEY`.

It gives each visitor at port 80 or 443 to the nearest connector of the host name's tunnel: one behind the visitor's own
public address. All others are equally far, and take turns. As the original, it overwrites CF-Connecting-IP and
X-Forwarded-Proto, appends to X-Forwarded-For, passes all other headers on, and limits the body of a request, but not a
WebSocket. FOLDER has the files to download, and a `HOSTNAME.json` for each tunnel, with its secrets and its service.
"""

import asyncio
import collections
import contextlib
import itertools
import json
import math
import os
import ssl
import sys
from pathlib import Path

CONNECTOR_PORT = 7844
# Seconds, as in cloudflared's QUIC connections.
IDLE_TIMEOUT = int(os.environ.get("STAND_IN_TIMEOUT", 5))
SITE = "www.example.org"
# The limit of the Free and Pro plans.
MAX_BODY = 100_000_000
RELEASES = "/cloudflare/cloudflared/releases/latest/download"
Stream = tuple[asyncio.StreamReader, asyncio.StreamWriter]


async def splice(client: Stream, server: Stream, limit: float = math.inf) -> None:
    """Copies bytes in both directions until the server has closed, or the client has sent more than `limit`."""

    async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, left: float) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError):
            while data := await reader.read(1 << 16):
                if (left := left - len(data)) < 0:
                    await refuse_body(client)
                    break
                writer.write(data)
                await writer.drain()

    upload = asyncio.create_task(copy(client[0], server[1], limit))
    await copy(server[0], client[1], math.inf)
    upload.cancel()


async def refuse_body(client: Stream) -> None:
    """Responds with 413. It first discards what arrives, because a reset could overtake the response."""
    with contextlib.suppress(OSError):
        while await asyncio.wait_for(client[0].read(1 << 16), 0.5):
            pass
    respond(client[1], 413, b"<h1>413 Payload Too Large</h1>cloudflare")


def respond(writer: asyncio.StreamWriter, status: int, body: bytes = b"", field: str = "Server: cloudflare") -> None:
    """Sends a whole response, and closes."""
    head = f"HTTP/1.1 {status} X\r\n{field}\r\nContent-Length: {len(body)}\r\nConnection: close\r\n\r\n"
    writer.write(head.encode() + body)
    writer.close()


def rewritten(lines: list[str], address: str, scheme: str) -> bytes:
    """A visitor's request head as the origin gets it."""
    fields = [(name.lower(), value.strip()) for name, _, value in (line.partition(":") for line in lines[1:])]
    own = {
        "cf-connecting-ip": address,
        "x-forwarded-proto": scheme,
        "x-forwarded-for": ",".join([value for name, value in fields if name == "x-forwarded-for"] + [address]),
        "cdn-loop": "cloudflare",
        "connection": "Upgrade" if "upgrade" in dict(fields) else "close",
    }
    fields = [field for field in fields if field[0] not in own] + list(own.items())
    return "\r\n".join([lines[0], *(f"{name}: {value}" for name, value in fields), "", ""]).encode("latin-1")


class Server:
    """The edge's state."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.connectors: dict[asyncio.StreamWriter, dict[str, str]] = {}
        self.waiting: dict[int, asyncio.Future] = {}
        self.numbers = itertools.count()
        self.turns: dict[tuple[str, str], itertools.count] = collections.defaultdict(itertools.count)

    def tunnels(self) -> dict[str, dict]:
        """What the owner has set, by host name."""
        return {path.stem: json.loads(path.read_text(encoding="ascii")) for path in self.folder.glob("*.json")}

    async def accept_connector(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Handles a registration, or a connection for one request."""
        hello = json.loads(await reader.readline() or "{}")
        if future := self.waiting.pop(hello.get("request"), None):
            return future.set_result((reader, writer))
        with contextlib.closing(writer), contextlib.suppress(OSError):
            names = [name for name, tunnel in self.tunnels().items() if hello.get("secret") in tunnel["secrets"]]
            if not names:
                return writer.write(b'{"error": "Unauthorized: Invalid tunnel secret"}\n')
            self.connectors[writer] = hello | {"address": writer.get_extra_info("peername")[0], "hostname": names[0]}
            try:
                while line := await asyncio.wait_for(reader.readline(), IDLE_TIMEOUT):
                    if line == b"unregister\n":
                        self.connectors.pop(writer, None)
            finally:
                self.connectors.pop(writer, None)
        return None

    async def accept_visitor(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Handles one request."""
        try:
            lines = (await reader.readuntil(b"\r\n\r\n")).decode("latin-1").split("\r\n")[:-2]
        except (OSError, EOFError):
            return writer.close()
        path = lines[0].split()[1]
        if path == "/cdn-cgi/connectors":
            return respond(writer, 200, json.dumps(list(self.connectors.values())).encode())
        if path.startswith(RELEASES):
            return respond(writer, 302, field=f"Location: /release-assets{path.removeprefix(RELEASES)}")
        if path.startswith("/release-assets/"):
            print("download", path, flush=True)
            file = self.folder / Path(path).name
            return respond(writer, 200, file.read_bytes()) if file.exists() else respond(writer, 404)
        return await self.forward(lines, reader, writer)

    async def forward(self, lines: list[str], reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Passes a request with this head through its tunnel."""
        fields = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in lines[1:])}
        if int(fields.get("content-length", 0)) > MAX_BODY:
            return await refuse_body((reader, writer))
        host, address = fields.get("host", ""), writer.get_extra_info("peername")[0]
        origin = await self.open_stream(host if host in self.tunnels() else SITE, address)
        if not origin:
            return respond(writer, 530, b"error code: 1033")
        scheme = "https" if writer.get_extra_info("ssl_object") else "http"
        origin[1].write(rewritten(lines, address, scheme))
        return await splice((reader, writer), origin, math.inf if "upgrade" in fields else MAX_BODY)

    async def open_stream(self, host: str, visitor: str) -> Stream | None:
        """A connection from the nearest connector that makes one."""
        while ready := [control for control, each in self.connectors.items() if each["hostname"] == host]:
            nearest = [control for control in ready if self.connectors[control]["address"] == visitor] or ready
            number = next(self.numbers)
            control = nearest[next(self.turns[host, visitor]) % len(nearest)]
            future = self.waiting[number] = asyncio.get_running_loop().create_future()
            control.write(json.dumps({"request": number, "service": self.tunnels()[host]["service"]}).encode() + b"\n")
            done, _ = await asyncio.wait([future], timeout=IDLE_TIMEOUT)
            self.waiting.pop(number, None)
            if done:
                return future.result()
        return None

    async def run(self, certificate: str, key: str) -> None:
        """Listens, and sends keep-alives."""
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        await asyncio.start_server(self.accept_connector, "0.0.0.0", CONNECTOR_PORT)
        await asyncio.start_server(self.accept_visitor, "0.0.0.0", 443, ssl=tls)
        await asyncio.start_server(self.accept_visitor, "0.0.0.0", 80)
        while True:
            for control, each in self.connectors.items():
                rule = {"hostname": each["hostname"], "service": self.tunnels()[each["hostname"]]["service"]}
                control.write(json.dumps({"rule": rule}).encode() + b"\n")
            await asyncio.sleep(0.5)


if __name__ == "__main__":
    asyncio.run(Server(Path(sys.argv[1])).run(*sys.argv[2:]))
