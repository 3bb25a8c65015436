"""A stand-in for Cloudflare's edge and for its releases at GitHub: `tunnel_edge.py FOLDER CERTIFICATE KEY`.

It gives each visitor at port 80 or 443 to the next connector, and tries another only if that one can't be reached. As
the original, it overwrites CF-Connecting-IP and X-Forwarded-Proto, appends to X-Forwarded-For, and passes all other
headers on. FOLDER has `dashboard.json` with the valid secrets and the service, and the files to download.
"""

import asyncio
import contextlib
import itertools
import json
import ssl
import sys
from pathlib import Path

CONNECTOR_PORT = 7844
# Seconds, as in cloudflared's QUIC connections.
IDLE_TIMEOUT = 5
RELEASES = "/cloudflare/cloudflared/releases/latest/download"
Stream = tuple[asyncio.StreamReader, asyncio.StreamWriter]


async def splice(client: Stream, server: Stream) -> None:
    """Copies bytes in both directions until the server has closed."""

    async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError):
            while data := await reader.read(1 << 16):
                writer.write(data)
                await writer.drain()

    upload = asyncio.create_task(copy(client[0], server[1]))
    await copy(server[0], client[1])
    upload.cancel()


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

    def dashboard(self) -> dict:
        """What the tunnel's owner has set."""
        return json.loads((self.folder / "dashboard.json").read_text(encoding="ascii"))

    async def accept_connector(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Handles a registration, or a connection for one request."""
        hello = json.loads(await reader.readline() or "{}")
        if future := self.waiting.pop(hello.get("request"), None):
            return future.set_result((reader, writer))
        with contextlib.closing(writer), contextlib.suppress(OSError):
            if hello.get("secret") not in self.dashboard()["secrets"]:
                return writer.write(b'{"error": "Unauthorized: Invalid tunnel secret"}\n')
            self.connectors[writer] = hello | {"address": writer.get_extra_info("peername")[0]}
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
        origin = await self.open_stream()
        if not origin:
            return respond(writer, 530, b"error code: 1033")
        scheme = "https" if writer.get_extra_info("ssl_object") else "http"
        origin[1].write(rewritten(lines, writer.get_extra_info("peername")[0], scheme))
        return await splice((reader, writer), origin)

    async def open_stream(self) -> Stream | None:
        """A connection from the next connector that makes one."""
        while self.connectors:
            number = next(self.numbers)
            control = list(self.connectors)[number % len(self.connectors)]
            future = self.waiting[number] = asyncio.get_running_loop().create_future()
            control.write(json.dumps({"request": number, "service": self.dashboard()["service"]}).encode() + b"\n")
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
            for control in self.connectors:
                rule = {key: self.dashboard()[key] for key in ("hostname", "service")}
                control.write(json.dumps({"rule": rule}).encode() + b"\n")
            await asyncio.sleep(0.5)


if __name__ == "__main__":
    asyncio.run(Server(Path(sys.argv[1])).run(*sys.argv[2:]))
