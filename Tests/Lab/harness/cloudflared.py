"""A stand-in for cloudflared, which connects to tunnel_edge.py. tunnels.py wraps it into an ELF file.

As the original, it takes each flag only at its own level, refuses a token that isn't Base64 of the right JSON, exits if
its metrics port is in use, gets its service from the edge, and ignores the state of that service. After SIGTERM it
takes no new requests, and stays for its whole grace period or until a second signal. Its wire protocol is our own.
"""

import asyncio
import base64
import contextlib
import json
import os
import signal
import sys
import uuid
from typing import NoReturn
from urllib.parse import urlsplit

from harness.tunnel_edge import CONNECTOR_PORT, IDLE_TIMEOUT, splice

EDGE, VERSION = os.environ["STAND_IN_EDGE"], os.environ["STAND_IN_VERSION"]
BAD_GATEWAY = b"HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"


def fail(message: str, status: int = 1) -> NoReturn:
    """Exits with a message."""
    print(message, file=sys.stderr, flush=True)
    os._exit(status)


def parse_arguments(words: list[str]) -> dict[str, str]:
    """The flags of `tunnel FLAGS run FLAGS`."""
    flags = {}
    for command, known in (("tunnel", ("no-autoupdate", "metrics", "grace-period")), ("run", ("token", "token-file"))):
        if not words or words.pop(0) != command:
            fail("Use `cloudflared tunnel run` to start a tunnel")
        while words and words[0].startswith("-"):
            name, has_value, value = words.pop(0).lstrip("-").partition("=")
            if name not in known:
                # The original exits with 0 here, too.
                fail(f"Incorrect Usage. flag provided but not defined: -{name}", 0)
            flags[name] = value if has_value or name == "no-autoupdate" else words.pop(0)
    if "no-autoupdate" not in flags:
        fail("the stand-in would replace its own program now")
    return flags


def parse_token(flags: dict[str, str]) -> dict[str, str]:
    """The content of the token, from the flag, the environment or the file."""
    token = flags.get("token") or os.environ.get("TUNNEL_TOKEN")
    if not token and (path := flags.get("token-file") or os.environ.get("TUNNEL_TOKEN_FILE")):
        with open(path, encoding="ascii") as file:
            token = file.read().strip()
    if not token:
        fail('"cloudflared tunnel run" requires the ID or name of the tunnel to run', 255)
    try:
        content = json.loads(base64.b64decode(token, validate=True))
        uuid.UUID(content["t"])
        base64.b64decode(content["s"], validate=True)
    except (ValueError, KeyError, TypeError):
        fail("Provided Tunnel token is not valid.", 255)
    return content


class Connector:
    """One connection to the edge, and a further one for each request."""

    def __init__(self, token: dict[str, str], grace_period: float) -> None:
        self.token, self.grace_period = token, grace_period
        self.control: asyncio.StreamWriter | None = None
        self.is_stopping = False
        self.rules: list[dict] = []
        self.requests: set[asyncio.Task] = set()

    async def run(self, metrics: str) -> None:
        """Reconnects until it is told to stop."""
        host, _, port = metrics.rpartition(":")
        try:
            await asyncio.start_server(self.answer_metrics, host, int(port))
        except OSError as error:
            fail(f"ERR Error opening metrics server listener error={error}")
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, self.terminate)
        while not self.is_stopping:
            try:
                await self.serve()
            except (OSError, ValueError) as error:
                print(f"ERR Serve tunnel error error={error!r}", flush=True)
            self.control = None
            await asyncio.sleep(1)
        await asyncio.Event().wait()

    async def serve(self) -> None:
        """Registers, and takes the edge's orders until the connection fails."""
        reader, writer = await asyncio.wait_for(asyncio.open_connection(EDGE, CONNECTOR_PORT), IDLE_TIMEOUT)
        with contextlib.closing(writer):
            writer.write(json.dumps({"secret": self.token["s"], "version": VERSION}).encode() + b"\n")
            while True:
                order = json.loads(await asyncio.wait_for(reader.readline(), IDLE_TIMEOUT))
                if "error" in order:
                    raise ValueError(order["error"])
                self.control = writer
                writer.write(b"unregister\n" if self.is_stopping else b"alive\n")
                if "rule" in order:
                    self.rules = [order["rule"] | {"path": None}]
                if "request" in order:
                    task = asyncio.create_task(self.proxy(order["request"], order["service"]))
                    self.requests.add(task)
                    task.add_done_callback(self.requests.discard)

    async def proxy(self, number: int, service: str) -> None:
        """Passes one request to the service."""
        edge = await asyncio.open_connection(EDGE, CONNECTOR_PORT)
        edge[1].write(json.dumps({"request": number}).encode() + b"\n")
        url = urlsplit(service)
        try:
            origin = await asyncio.open_connection(url.hostname, url.port or 80)
        except OSError:
            print("ERR Unable to reach the origin service", flush=True)
            await edge[0].readuntil(b"\r\n\r\n")
            edge[1].write(BAD_GATEWAY)
            edge[1].close()
            return
        await splice(edge, origin)

    async def answer_metrics(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """/ready says whether the edge is connected, and nothing about the service. /config has the routes."""
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError):
            path = (await reader.readuntil(b"\r\n\r\n")).split()[1]
            count = 4 if self.control and not self.is_stopping else 0
            status = 404 if path != b"/ready" else 200 if count else 503
            body = json.dumps({"status": status, "readyConnections": count})
            if path == b"/config":
                ingress = [*self.rules, {"hostname": "", "path": None, "service": "http_status:404"}]
                status, body = 200, json.dumps({"version": 1 if self.rules else -1, "config": {"ingress": ingress}})
            writer.write(f"HTTP/1.1 {status} X\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())

    def terminate(self) -> None:
        """Handles SIGTERM."""
        if self.is_stopping:
            os._exit(0)
        print("INF Initiating graceful shutdown due to signal terminated ...", flush=True)
        self.is_stopping = True
        if self.control:
            self.control.write(b"unregister\n")
        asyncio.get_running_loop().call_later(self.grace_period, os._exit, 0)


def main() -> None:
    """Runs the connector."""
    flags = parse_arguments(sys.argv[1:])
    connector = Connector(parse_token(flags), float(flags.get("grace-period", "30s").removesuffix("s")))
    asyncio.run(connector.run(flags.get("metrics", "localhost:20241")))


if __name__ == "__main__":
    main()
