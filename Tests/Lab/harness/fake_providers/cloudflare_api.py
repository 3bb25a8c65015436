"""A stand-in for Cloudflare's API v4. cloudflare_sdk_check.py shows that Cloudflare's own SDK accepts it."""

import copy
import datetime
import hashlib
import json
import math
import re
import secrets

from provider import Provider, Request, Response, Served, is_valid, quoted, unquoted

FIELDS = {"name", "type", "content", "ttl", "proxied", "comment", "tags", "settings"}


def envelope(status: int, result: object, errors: list[dict], **more: object) -> Response:
    """A response in Cloudflare's format."""
    body = {"success": not errors, "errors": errors, "messages": [], "result": result, **more}
    return Response(status, json.dumps(body), {"Content-Type": "application/json"})


def error(status: int, code: int, message: str) -> Response:
    """A response with one error."""
    return envelope(status, None, [{"code": code, "message": message}])


def timestamp() -> str:
    """The time as Cloudflare writes it."""
    return datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def zone_id(zone: str) -> str:
    """A stable ID."""
    return hashlib.sha256(zone.encode()).hexdigest()[:32]


class Cloudflare(Provider):
    """Lists zones and records, and runs batches.

    A batch fails if it refers to a record that is gone. It is not confirmed that the real one does.
    """

    def __init__(self, zones: list[str], credentials: dict[str, str]) -> None:
        super().__init__(zones, credentials)
        self.records: list[dict] = []

    def handle(self, request: Request) -> Response:
        if request.headers["Authorization"] != f"Bearer {self.credentials['token']}":
            return self.failure("denied")
        if (request.method, request.path) == ("GET", "/client/v4/zones"):
            zones = [zone for zone in self.zones if request.query.get("name") in (None, self._zone(zone)["name"])]
            return self._page(request, [self._zone(zone) for zone in zones], {"name"}, max_size=50)
        match = re.fullmatch(r"/client/v4/zones/(\w+)/dns_records(/batch)?", request.path)
        zone = next((zone for zone in self.zones if match and zone_id(zone) == match[1]), None)
        is_batch = bool(match and match[2])
        if zone and request.method == "GET" and not is_batch:
            name = request.query.get("name.exact")
            records = [r for r in self.records if self.zone_of(r["name"]) == zone and name in (None, r["name"])]
            return self._page(request, records, {"name.exact"}, max_size=5_000_000)
        if zone and request.method == "POST" and is_batch and request.headers["Content-Type"] == "application/json":
            return self._batch(zone, json.loads(request.body))
        return error(404, 7003, f"Could not route to {request.path}, perhaps your object identifier is invalid?")

    def failure(self, kind: str) -> Response:
        if kind == "throttle":
            response = error(429, 971, "Please wait and consider throttling your request speed")
            response.headers["Retry-After"] = str(self.retry_after)
            return response
        return {"error": error(500, 10001, "Internal error"), "denied": error(403, 10000, "Authentication error")}[kind]

    def put(self, name: str, kind: str, values: list[str], attributes: dict) -> None:
        self.records = [record for record in self.records if (record["name"], record["type"]) != (name, kind)]
        for value in values:
            fields = {"name": name, "type": kind, "content": quoted(kind, value), "ttl": 300}
            self._post(self.required_zone(name), fields | attributes)

    def details(self, name: str) -> list[dict]:
        """The records of a name."""
        return [record for record in self.records if record["name"] == name]

    def served(self) -> Served:
        served: Served = {}
        for record in self.records:
            key = (record["name"], record["type"])
            values = served.get(key, (0, []))[1] + [unquoted(record["type"], record["content"])]
            served[key] = (300 if record["ttl"] == 1 else record["ttl"], sorted(values))
        return served

    def _zone(self, zone: str) -> dict:
        times = {"created_on": timestamp(), "modified_on": timestamp(), "activated_on": timestamp()}
        objects = {"account": {"id": zone_id("")}, "meta": {}, "owner": {}, "plan": {"name": "Free Website"}}
        settings = {"status": "active", "type": "full", "development_mode": 0, "name_servers": [f"ns.{zone}"]}
        return {"id": zone_id(zone), "name": zone.encode().decode("idna")} | times | objects | settings

    def _page(self, request: Request, items: list[dict], filters: set[str], max_size: int) -> Response:
        page, size = int(request.query.get("page", 1)), int(request.query.get("per_page", 20))
        if page < 1 or not 1 <= size <= max_size or set(request.query) - filters - {"page", "per_page"}:
            return error(400, 1004, "Invalid query")
        size = min(size, self.page_size)
        result = items[(page - 1) * size : page * size]
        counts = {"count": len(result), "total_count": len(items), "total_pages": math.ceil(len(items) / size)}
        return envelope(200, result, [], result_info={"page": page, "per_page": size} | counts)

    def _batch(self, zone: str, batch: dict) -> Response:
        steps = {"deletes": self._delete, "patches": self._patch, "posts": self._post}
        if set(batch) - set(steps):
            return error(400, 9207, "Request body is invalid.")
        before = copy.deepcopy(self.records)
        try:
            result = {name: [step(zone, fields) for fields in batch.get(name, [])] for name, step in steps.items()}
        except Response:
            self.records = before
            raise
        return envelope(200, result | {"puts": None}, [])

    def _delete(self, zone: str, fields: dict) -> dict:
        for record in self.records:
            if record["id"] == fields.get("id") and self.zone_of(record["name"]) == zone:
                self.records.remove(record)
                return record
        raise error(404, 81044, "Record does not exist.")

    def _patch(self, zone: str, fields: dict) -> dict:
        changes = {name: value for name, value in fields.items() if name != "id"}
        return self._store(zone, self._delete(zone, fields), changes)

    def _post(self, zone: str, fields: dict) -> dict:
        defaults: dict = {"proxied": False, "comment": None, "tags": [], "settings": {}, "meta": {}}
        return self._store(zone, {"id": secrets.token_hex(16), "created_on": timestamp()} | defaults, fields)

    def _store(self, zone: str, base: dict, fields: dict) -> dict:
        # The SDK's types require these in patches too.
        if set(fields) - FIELDS or not {"name", "type", "ttl"} <= set(fields):
            raise error(400, 9207, "Request body is invalid.")
        is_proxiable = fields["type"] in ("A", "AAAA", "CNAME")
        record: dict = base | fields | {"modified_on": timestamp(), "proxiable": is_proxiable}
        name, kind, content = record["name"], record["type"], record.get("content", "")
        if self.zone_of(name) != zone:
            raise error(400, 9000, "DNS name is invalid.")
        if not is_valid(kind, content):
            raise error(400, 9005, f"Content for {kind} record is invalid.")
        if record["ttl"] != 1 and not 60 <= record["ttl"] <= 86400:
            raise error(400, 9021, "TTL must be between 60 and 86400 seconds, or 1 for Automatic.")
        if record["proxied"] and not record["proxiable"]:
            raise error(400, 9004, "This record type cannot be proxied.")
        for other in self.details(name):
            if (other["type"], unquoted(other["type"], other["content"])) == (kind, unquoted(kind, content)):
                raise error(400, 81058, "An identical record already exists.")
            if "CNAME" in (kind, other["type"]) and other["proxiable"] and record["proxiable"]:
                raise error(400, 81053, "An A, AAAA, or CNAME record with that host already exists.")
        self.records.append(record | ({"ttl": 1} if record["proxied"] else {}))
        return self.records[-1]
