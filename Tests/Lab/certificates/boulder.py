"""A front for Pebble that behaves like Boulder, the server of Let's Encrypt, where the two differ.

Pebble still checks every signature and nonce, and makes the certificates.

- A challenge stays `pending` while it is validated from several places, which takes seconds. A second POST gets 409.
- One name that fails ends the order at once, while the others are still being validated.
- A single rejected name is only in the text of the problem.
- The first order meets an overloaded server.
- It has ARI (RFC 9773), and checks `replaces`.
"""

import base64
import datetime
import http.client
import json
import re
import ssl
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from cryptography import x509
from harness.issuer import ADDRESS, Issuer
from lab import Lab
from namespace import enter, within
from node import NoAnswer

PORT = 14001
DIRECTORY = f"https://{ADDRESS}:{PORT}/dir"
PERSPECTIVES = 3
SECONDS_BETWEEN_PERSPECTIVES = 1.5
Reply = tuple[int, dict[str, str], bytes]


def encoded(data: bytes) -> str:
    """Base64url without padding."""
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def identifier(certificate: x509.Certificate) -> str:
    """A certificate's ID for ARI."""
    authority = certificate.extensions.get_extension_for_class(x509.AuthorityKeyIdentifier).value.key_identifier
    assert authority is not None
    serial = certificate.serial_number
    return f"{encoded(authority)}.{encoded(serial.to_bytes(serial.bit_length() // 8 + 1, 'big'))}"


class Boulder(Issuer):
    """Use it in a `with` statement."""

    def __init__(self, lab: Lab, rejected: tuple[str, ...] = (), revoke_first: bool = False) -> None:
        """`rejected`: names that its policy forbids. `revoke_first`: the first certificate is revoked at once."""
        # A request that is forwarded late can't be repeated with another nonce.
        super().__init__(lab, PEBBLE_VA_NOSLEEP="1", PEBBLE_WFE_NONCEREJECT="0", PEBBLE_AUTHZREUSE="100")
        self.rejected, self.revoke_first = rejected, revoke_first
        self.addresses: dict[str, str] = {}
        self.challenges: dict[str, tuple[str, str]] = {}
        self.posts: list[str] = []
        self.missed_tokens: list[str] = []
        self.certificates: list[str] = []
        self.replaced: list[str] = []
        self.is_overloaded = True
        self._server = within(lab.client, lambda: ThreadingHTTPServer((ADDRESS, PORT), self._handler()))
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.trusted, f"{self.folder}/key.pem")
        self._server.socket = context.wrap_socket(self._server.socket, server_side=True)
        threading.Thread(target=self._serve, daemon=True).start()

    def __enter__(self) -> "Boulder":
        return self

    def __exit__(self, *_: object) -> None:
        self._server.shutdown()
        self._server.server_close()

    def lead(self, name: str, address: str) -> None:
        """Has a name lead to an address."""
        self.addresses[name] = address
        super().lead(name, address)

    def _serve(self) -> None:
        # The threads that it starts are in the namespace, too.
        enter(self.lab.client)
        self._server.serve_forever(0.1)

    def _handler(self) -> type[BaseHTTPRequestHandler]:
        answer = self._answer

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_GET(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                status, headers, content = answer(self.command, self.path, body)
                self.send_response(status)
                for name, value in (headers | {"Content-Length": str(len(content))}).items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(content)

            do_POST = do_GET

            def log_message(self, *_: object) -> None:
                pass

        return Handler

    def _forward(self, method: str, path: str, body: bytes = b"") -> Reply:
        context = ssl.create_default_context(cafile=self.trusted)
        connection = http.client.HTTPSConnection(ADDRESS, 14000, context=context)
        headers = {"Host": f"{ADDRESS}:{PORT}", "Content-Type": "application/jose+json", "User-Agent": "front"}
        connection.request(method, path, body or None, headers)
        response = connection.getresponse()
        kept = {name: value for name, value in response.getheaders() if name in ("Replay-Nonce", "Location")}
        reply = response.status, kept, response.read()
        connection.close()
        return reply

    def _own(self, status: int, content: dict, **headers: str) -> Reply:
        return status, self._forward("HEAD", "/nonce-plz")[1] | headers, json.dumps(content).encode()

    def _problem(self, status: int, kind: str, detail: str, **headers: str) -> Reply:
        return self._own(status, {"type": f"urn:ietf:params:acme:error:{kind}", "detail": detail}, **headers)

    def _answer(self, method: str, path: str, body: bytes) -> Reply:
        payload = base64.urlsafe_b64decode(json.loads(body)["payload"] + "==") if body else b""
        if path.startswith("/renewal-info/"):
            return self._renewal_info(path.rsplit("/", 1)[1])
        if path in self.challenges and payload:
            return self._challenge(path, body)
        if path == "/order-plz" and (refusal := self._refusal(json.loads(payload))):
            return refusal
        status, headers, content = self._forward(method, path, body)
        if path == "/dir":
            more = {"renewalInfo": DIRECTORY.replace("/dir", "/renewal-info"), "x7Kq": "a random entry"}
            content = json.dumps(json.loads(content) | more).encode()
        elif path.startswith("/authZ/") and status == 200:
            authorization = json.loads(content)
            for challenge in authorization["challenges"]:
                place = challenge["url"].split(str(PORT), 1)[1]
                self.challenges[place] = authorization["identifier"]["value"], challenge["token"]
            content = re.sub(rb'"processing"', b'"pending"', content)
        elif path.startswith("/certZ/") and status == 200:
            self.certificates.append(identifier(x509.load_pem_x509_certificate(content)))
        return status, headers, content

    def _refusal(self, order: dict) -> Reply | None:
        if self.is_overloaded:
            self.is_overloaded = False
            return self._problem(503, "rateLimited", "Service busy; retry later.", **{"Retry-After": "1"})
        for name in (entry["value"] for entry in order["identifiers"]):
            if name in self.rejected:
                detail = f'Invalid identifiers requested :: Cannot issue for "{name}": forbidden by policy'
                return self._problem(400, "rejectedIdentifier", detail)
        if replaces := order.get("replaces"):
            if replaces not in self.certificates:
                return self._problem(404, "malformed", "Could not validate ARI 'replaces' field")
            if replaces in self.replaced:
                return self._problem(409, "alreadyReplaced", "Could not validate ARI 'replaces' field")
            self.replaced.append(replaces)
        return None

    def _challenge(self, path: str, body: bytes) -> Reply:
        self.posts.append(path)
        if self.posts.count(path) > 1:
            return self._problem(409, "conflict", "Unable to update challenge :: already being validated")
        threading.Thread(target=self._validate, args=(path, body), daemon=True).start()
        return self._own(200, {"type": "http-01", "status": "pending"})

    def _validate(self, path: str, body: bytes) -> None:
        name, token = self.challenges[path]
        for perspective in range(PERSPECTIVES):
            try:
                page = f"/.well-known/acme-challenge/{token}"
                found = self.lab.http(page, address=self.addresses[name], headers={"Host": name}).status == 200
            except NoAnswer:
                found = False
            if not found:
                self.missed_tokens += [name] if perspective > 0 else []
                break
            time.sleep(SECONDS_BETWEEN_PERSPECTIVES)
        self._forward("POST", path, body)

    def _renewal_info(self, certificate: str) -> Reply:
        if certificate not in self.certificates:
            return self._problem(404, "malformed", "Certificate not found")
        is_revoked = self.revoke_first and certificate == self.certificates[0]
        minutes = (-60, -30) if is_revoked else (40 * 1440, 41 * 1440)
        now = datetime.datetime.now(datetime.UTC)
        start, end = (f"{now + datetime.timedelta(minutes=offset):%Y-%m-%dT%H:%M:%S.%f}123Z" for offset in minutes)
        return self._own(200, {"suggestedWindow": {"start": start, "end": end}}, **{"Retry-After": "21600"})
