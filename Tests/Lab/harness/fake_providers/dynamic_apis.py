"""Stand-ins for DuckDNS and for dyndns2 services."""

import base64
import json

from provider import Provider, Request, Response, Served, is_valid


class SingleValueProvider(Provider):
    """Keeps one value of each type for a host."""

    denial: str

    def __init__(self, zones: list[str], credentials: dict[str, str]) -> None:
        super().__init__(zones, credentials)
        self.values: dict[tuple[str, str], str] = {}

    def put(self, name: str, kind: str, values: list[str], attributes: dict) -> None:
        self.values.pop((name, kind), None)
        for value in values:
            self.values[name, kind] = value

    def served(self) -> Served:
        return {key: (60, [value]) for key, value in self.values.items()}

    def failure(self, kind: str) -> Response:
        if kind == "throttle":
            return Response(429, "Too Many Requests", {"Retry-After": str(self.retry_after)})
        if kind == "error":
            return Response(500, "Internal Server Error")
        return Response(200, self.denial if kind == "denied" else kind)


class DuckDNS(SingleValueProvider):
    """After www.duckdns.org/spec.jsp."""

    denial = "KO"

    def handle(self, request: Request) -> Response:
        query = request.query
        domain = query.get("domains", "").removesuffix(".duckdns.org")
        if request.path != "/update":
            return Response(404, "Not Found")
        if query.get("token") != self.credentials["token"] or not domain or "." in domain:
            return Response(200, "KO")
        host, clears = f"{domain}.duckdns.org", query.get("clear") == "true"
        if "txt" in query:
            self.values[host, "TXT"] = "" if clears else query["txt"]
        elif clears:
            self.put(host, "A", [], {})
            self.put(host, "AAAA", [], {})
        else:
            given = {"A": query.get("ip", ""), "AAAA": query.get("ipv6", "")}
            given = {kind: value for kind, value in given.items() if value} or {"A": request.client}
            if not all(is_valid(kind, value) for kind, value in given.items()):
                return Response(200, "KO")
            self.values |= {(host, kind): value for kind, value in given.items()}
        return Response(200, "OK")

    def served(self) -> Served:
        """A domain's records are also those of all names below it."""
        own = super().served()
        return own | {(f"*.{name}", kind): data for (name, kind), data in own.items()}


class DynDNS2(SingleValueProvider):
    """An update deletes the address of a family that it doesn't name."""

    denial = "badauth"

    def handle(self, request: Request) -> Response:
        login = base64.b64encode("{username}:{password}".format(**self.credentials).encode()).decode()
        if request.path != "/nic/update":
            return Response(404, "Not Found")
        if request.headers["Authorization"] != f"Basic {login}":
            return Response(401, "badauth")
        if not request.headers["User-Agent"]:
            return Response(200, "badagent")
        return self.update(request, request.query.get("hostname", ""))

    def update(self, request: Request, host: str) -> Response:
        """Executes an authenticated request."""
        if not self.zone_of(host):
            return Response(200, "nohost")
        addresses = request.query.get("myip") or request.client
        before = dict(self.values)
        for kind in ("A", "AAAA"):
            self.put(host, kind, [address for address in addresses.split(",") if is_valid(kind, address)], {})
        return Response(200, f"{'nochg' if self.values == before else 'good'} {addresses}\n")


class DeSEC(DynDNS2):
    """A family without a parameter gets the connection's address, and a zone has two requests in two minutes."""

    def __init__(self, zones: list[str], credentials: dict[str, str]) -> None:
        super().__init__(zones, credentials)
        self.history: list[tuple[str, float]] = []

    def update(self, request: Request, host: str) -> Response:
        names = host.lower().split(",")
        zone, *others = {self.zone_of(name) for name in names}
        if others or not zone:
            return Response(400, "Several domains.") if others else Response(404, "nohost")
        waits = [end - self.now() for each, end in self.history if each == zone and end > self.now()]
        if len(waits) >= 2:
            return Response(429, "Request was throttled.", {"Retry-After": str(int(waits[0]) + 1)})
        self.history.append((zone, self.now() + 120))
        for kind, keys in {"A": ("myip", "myipv4", "ip"), "AAAA": ("myipv6", "ipv6", "myip", "ip")}.items():
            given = [word for key in keys for word in request.query.get(key, "-").split(",")]
            value = next(w for w in [*given, request.client, ""] if w in ("", "preserve") or is_valid(kind, w))
            if value != "preserve":
                for name in names:
                    self.put(name, kind, value.split(), {})
        return Response(200, "good")


class OVH(DynDNS2):
    """DynHost needs `system`, takes one address, and only changes records that exist."""

    def update(self, request: Request, host: str) -> Response:
        address = request.query.get("myip", request.client)
        kind = "AAAA" if ":" in address else "A"
        if request.query.get("system") != "dyndns" or not is_valid(kind, address):
            return Response(400, json.dumps({"class": "Client::BadRequest"}))
        if (host, kind) not in self.values:
            return Response(404, json.dumps({"class": "Client::NotFound"}))
        self.put(host, kind, [address], {})
        return Response(200, f"good {address}\n")
