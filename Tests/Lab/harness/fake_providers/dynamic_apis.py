"""Stand-ins for DuckDNS and for a dyndns2 service."""

import base64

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
    """As at deSEC, an update deletes the address of a family that it doesn't name."""

    denial = "badauth"

    def handle(self, request: Request) -> Response:
        login = base64.b64encode("{username}:{password}".format(**self.credentials).encode()).decode()
        host = request.query.get("hostname", "")
        if request.path != "/nic/update":
            return Response(404, "Not Found")
        if request.headers["Authorization"] != f"Basic {login}":
            return Response(401, "badauth")
        if not request.headers["User-Agent"]:
            return Response(200, "badagent")
        if not self.zone_of(host):
            return Response(200, "nohost")
        addresses = request.query.get("myip") or request.client
        before = dict(self.values)
        for kind in ("A", "AAAA"):
            self.put(host, kind, [address for address in addresses.split(",") if is_valid(kind, address)], {})
        return Response(200, f"{'nochg' if self.values == before else 'good'} {addresses}\n")
