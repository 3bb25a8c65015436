"""Runs one stand-in. Each line on standard input is a command of dns_providers.py, and gets a line as its result."""

import email.utils
import http.server
import importlib
import json
import socket
import socketserver
import ssl
import sys
import threading
import time

import dns.query
import dns.rcode
import dns.tsigkeyring
import dns.update
from provider import Provider, Request, Response, Served, quoted

PROVIDERS = {
    "cloudflare": ("cloudflare_api", "Cloudflare"),
    "route53": ("route53_api", "Route53"),
    "duckdns": ("dynamic_apis", "DuckDNS"),
    "dyndns2": ("dynamic_apis", "DynDNS2"),
    "desec": ("dynamic_apis", "DeSEC"),
    "ovh": ("dynamic_apis", "OVH"),
}


class Service:
    """A provider with injected failures, a request log, and a mirror."""

    provider: Provider

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.log: list[dict] = []
        self.faults: list[dict] = []
        self.mirrored: Served = {}

    def start(
        self, kind: str, address: str, zones: list[str], credentials: dict, mirror: dict | None, tls: list[str] | None
    ) -> None:
        """Creates the provider and listens."""
        module, name = PROVIDERS[kind]
        self.provider = getattr(importlib.import_module(module), name)(zones, credentials)
        self.mirror = mirror
        Server.address_family = socket.AF_INET6 if ":" in address else socket.AF_INET
        server = Server((address, 443 if tls else 80), Handler)
        server.service = self
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*tls)
            server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, daemon=True).start()

    def respond(self, request: Request) -> tuple[str | None, Response]:
        """The kind of the injected failure, if any, and the response."""
        with self.lock:
            entry = {"time": time.monotonic(), "client": request.client, "method": request.method}
            fault = self._take_fault(request.method)
            try:
                response = self._execute(request, fault)
            except Response as early:
                response = early
            self.log.append(entry | {"target": request.target, "status": response.status, "fault": fault})
            self._update_mirror()
            return fault, response

    def _take_fault(self, method: str) -> str | None:
        for fault in self.faults:
            if fault["count"] > 0 and fault["method"] in (None, method):
                fault["count"] -= 1
                return fault["kind"]
        return None

    def _execute(self, request: Request, fault: str | None) -> Response:
        if fault in (None, "drop"):
            return self.provider.handle(request)
        if fault in ("garbage", "hang"):
            # Like a captive portal, it repeats the request, credentials included.
            return Response(200, f"<html>\x1b[2J{request.target} {request.headers['Authorization']}")
        if fault == "redirect":
            return Response(307, "", {"Location": "/redirected"})
        return self.provider.failure(fault)

    def _update_mirror(self) -> None:
        served = self.provider.served()
        if not self.mirror or served == self.mirrored:
            return
        keyring = dns.tsigkeyring.from_text({self.mirror["key_name"]: ("hmac-sha256", self.mirror["secret"])})
        updates = {zone: dns.update.UpdateMessage(zone, keyring=keyring) for zone in self.provider.zones}
        changed = [key for key in served | self.mirrored if served.get(key) != self.mirrored.get(key)]
        for name, kind in changed:
            updates[self.provider.required_zone(name)].delete(f"{name}.", kind)
        for name, kind in changed:
            ttl, values = served.get((name, kind), (0, []))
            for value in values:
                data = value.rstrip(".") + "." if kind == "CNAME" else quoted(kind, value)
                updates[self.provider.required_zone(name)].add(f"{name}.", ttl, kind, data)
        for update in updates.values():
            if update.update:
                code = dns.query.tcp(update, self.mirror["server"], timeout=30).rcode()
                assert code == dns.rcode.NOERROR, f"the mirror answers {dns.rcode.to_text(code)}"
        self.mirrored = served

    # The commands, as dns_providers.py describes them.

    def records(self, name: str, kind: str) -> list[str]:
        return self.provider.served().get((name, kind), (0, []))[1]

    def put(self, name: str, kind: str, values: list[str], attributes: dict) -> None:
        self.provider.put(name, kind, values, attributes)
        self._update_mirror()

    def details(self, name: str) -> list[dict]:
        return self.provider.details(name)

    def health_checks(self) -> list[dict]:
        return self.provider.health_checks()

    def fail(self, kind: str, count: int, method: str | None) -> None:
        self.faults.append({"kind": kind, "count": count, "method": method})

    def recover(self) -> None:
        self.faults.clear()

    def configure(self, options: dict[str, float]) -> None:
        for name, value in options.items():
            assert hasattr(Provider, name), name
            setattr(self.provider, name, value)

    def requests(self) -> list[dict]:
        return self.log


class Server(socketserver.ThreadingTCPServer):
    """Unlike `HTTPServer`, it doesn't look up its own name."""

    service: Service
    daemon_threads = allow_reuse_address = True

    def handle_error(self, request: socket.socket | tuple[bytes, socket.socket], client_address: tuple) -> None:
        """Ignores clients that went away."""
        if not isinstance(sys.exception(), OSError):
            super().handle_error(request, client_address)


class Handler(http.server.BaseHTTPRequestHandler):
    """Passes requests to the service."""

    server: Server
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self) -> None:
        """Handles every method."""
        service = self.server.service
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        fault, response = service.respond(Request(self.command, self.path, self.headers, body, self.client_address[0]))
        if fault == "hang":
            self.rfile.read(1)
        if fault in ("hang", "drop"):
            self.close_connection = True
            return
        data = response.body.encode()
        self.send_response_only(response.status)
        date = email.utils.formatdate(service.provider.now(), usegmt=True)
        for name, value in {"Date": date, "Content-Length": len(data), **response.headers}.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(data)

    do_POST = do_PUT = do_PATCH = do_DELETE = do_GET


def main() -> None:
    """Executes commands until standard input ends."""
    service = Service()
    for line in sys.stdin:
        command, arguments = json.loads(line)
        with service.lock:
            result = json.dumps(getattr(service, command)(**arguments))
        print(result, flush=True)


if __name__ == "__main__":
    main()
