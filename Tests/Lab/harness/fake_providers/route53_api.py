"""A stand-in for Route 53: moto stores and serializes, behind a front that adds what moto lacks.

route53_rules.py has the checks. This file adds paging, PENDING, escaped wildcards, and errors.
"""

import re
import secrets
from collections.abc import Callable
from email.message import Message
from xml.etree import ElementTree

from moto.core import DEFAULT_ACCOUNT_ID
from moto.core.request import Request as MotoRequest
from moto.route53 import responses
from moto.route53.models import ChangeList, FakeZone, RecordSet, route53_backends
from provider import Provider, Request, Response, Served, quoted, unquoted
from route53_rules import NAMESPACE, check_batch, check_signature, error, key_of, parse
from werkzeug.exceptions import HTTPException

ElementTree.register_namespace("", NAMESPACE)
XML = {"Content-Type": "text/xml"}
# The values by which a list is sorted, which are also where a page starts.
Position = tuple[str, ...]


def reversed_name(name: str) -> str:
    """The form in which Route 53 sorts names, and its own inverse."""
    return ".".join(reversed(name.rstrip(".").split("."))) + "."


def text_of(element: ElementTree.Element, name: str) -> str:
    """The text of a child, or an empty string."""
    return element.findtext(f"{{{NAMESPACE}}}{name}", "")


def describe(stored: RecordSet) -> dict:
    """A stored record set as a request would have it."""
    fields = {"Name": stored.name, "Type": stored.type, "SetIdentifier": stored.set_identifier, "TTL": stored.ttl}
    fields |= {"Weight": stored.weight, "Failover": stored.failover, "HealthCheckId": stored.health_check_id}
    described = {name: str(value) for name, value in fields.items() if value is not None}
    return described | {"ResourceRecords": [{"Value": value} for value in stored.records]}


class Route53(Provider):
    """Each zone is there twice: as a private one that must be ignored, and as the public one."""

    def __init__(self, zones: list[str], credentials: dict[str, str]) -> None:
        super().__init__(zones, credentials)
        self.backend = route53_backends[DEFAULT_ACCOUNT_ID]["aws"]
        self.public: dict[str, FakeZone] = {}
        self.polls_left: dict[str, int] = {}
        self.references: set[str] = set()
        for zone in zones:
            self.backend.create_hosted_zone(f"{zone}.", True, caller_reference=zone, vpcid="1", vpcregion="us-east-1")
            self.public[zone] = self.backend.create_hosted_zone(f"{zone}.", False, caller_reference=f"public {zone}")
        # moto loads its models with the first request, which on a busy machine takes longer than a client waits.
        self._moto(Request("GET", "/2013-04-01/hostedzonesbyname", Message(), b"", ""))

    def handle(self, request: Request) -> Response:
        check_signature(request, self.credentials, self.now())
        routes: dict[str, Callable[..., Response]] = {
            r"GET /hostedzonesbyname": self._list_zones,
            r"GET /hostedzone/(\w+)/rrset": self._list_record_sets,
            r"POST /hostedzone/(\w+)/rrset/?": self._change,
            r"GET /change/(\w+)": self._get_change,
            r"GET /healthcheck": self._list_checks,
            r"POST /healthcheck": self._create_check,
            r"DELETE /healthcheck/([\w-]+)": self._delete_check,
        }
        for pattern, route in routes.items():
            if match := re.fullmatch(pattern.replace(" ", " /2013-04-01"), f"{request.method} {request.path}"):
                return route(request, *match.groups())
        return error(404, "UnknownOperationException", request.path)

    def failure(self, kind: str) -> Response:
        return {
            "throttle": error(400, "Throttling", "Rate exceeded"),
            "busy": error(400, "PriorRequestNotComplete", "The request was rejected because Route 53 was busy."),
            "error": error(500, "InternalFailure", "The request failed."),
            "denied": error(403, "AccessDenied", "User is not authorized to perform this action"),
        }[kind]

    def put(self, name: str, kind: str, values: list[str], attributes: dict) -> None:
        zone = self.public[self.required_zone(name)]
        fields = {"Name": f"{name}.", "Type": kind, "TTL": 300} | attributes
        zone.rrsets = [stored for stored in zone.rrsets if key_of(describe(stored)) != key_of(fields)]
        if values:
            zone.add_rrset(fields | {"ResourceRecords": [quoted(kind, value) for value in values]})

    def details(self, name: str) -> list[dict]:
        """The record sets of a name."""
        return [describe(stored) for stored in self._stored() if stored.name == f"{name}."]

    def health_checks(self) -> list[dict]:
        """All health checks, in moto's terms."""
        return [vars(check) for check in self.backend.list_health_checks()]

    def served(self) -> Served:
        """No health check runs, so the primary is always served."""
        sets = [stored for stored in self._stored() if stored.type not in ("NS", "SOA")]
        return {
            (s.name.rstrip("."), s.type): (int(s.ttl), sorted(unquoted(s.type, value) for value in s.records))
            for s in sorted(sets, key=lambda stored: stored.failover == "PRIMARY")
        }

    def _stored(self) -> list[RecordSet]:
        return [stored for zone in self.public.values() for stored in zone.rrsets]

    def _moto(self, request: Request, query: str = "") -> Response:
        """Calls moto's handler directly, without a socket."""
        data = request.body.replace(rb"<Name>\052", b"<Name>*")
        url = f"https://route53.amazonaws.com{request.path}?{query}"
        inner = MotoRequest.from_primitives(request.method, url, XML, data)
        try:
            status, _, body = responses.Route53.dispatch(inner, inner.url, inner.headers)
        except HTTPException as problem:
            status, body = problem.code, problem.description
        body = body.decode() if isinstance(body, bytes) else body or ""
        if status >= 300:
            raise Response(status, body, XML)
        return Response(status, body.replace("<Name>*", r"<Name>\052"), XML)

    def _page(
        self,
        request: Request,
        position: Callable[[ElementTree.Element], Position],
        start: Position,
        continuation: Callable[[Position], dict[str, str]],
    ) -> Response:
        """Cuts a page from moto's whole list."""
        root = ElementTree.fromstring(self._moto(request, "maxitems=100000").body)
        items = next(child for child in root if re.search("}(HostedZones|ResourceRecordSets|HealthChecks)$", child.tag))
        size = min(int(request.query.get("maxitems", 100)), self.page_size)
        rest = sorted((item for item in items if position(item) >= start), key=position)
        items[:], root[:] = rest[:size], [items]
        fields = {"IsTruncated": str(len(rest) > size).lower()}
        fields |= continuation(position(rest[size])) if len(rest) > size else {}
        for name, text in (fields | {"MaxItems": str(size)}).items():
            if text:
                ElementTree.SubElement(root, f"{{{NAMESPACE}}}{name}").text = text
        return Response(200, ElementTree.tostring(root, "unicode"), XML)

    def _list_zones(self, request: Request) -> Response:
        return self._page(
            request,
            lambda zone: (reversed_name(text_of(zone, "Name")), text_of(zone, "Id").removeprefix("/hostedzone/")),
            (reversed_name(request.query.get("dnsname", "")), request.query.get("hostedzoneid", "")),
            lambda at: {"NextDNSName": reversed_name(at[0]), "NextHostedZoneId": at[1]},
        )

    def _list_record_sets(self, request: Request, _zone: str) -> Response:
        name, kind, identifier = (request.query.get(key, "") for key in ("name", "type", "identifier"))
        return self._page(
            request,
            lambda item: (reversed_name(text_of(item, "Name")), text_of(item, "Type"), text_of(item, "SetIdentifier")),
            (reversed_name(name.replace("*", r"\052")), kind, identifier),
            lambda at: {"NextRecordName": reversed_name(at[0]), "NextRecordType": at[1], "NextRecordIdentifier": at[2]},
        )

    def _list_checks(self, request: Request) -> Response:
        start = (request.query.get("marker", ""),)
        return self._page(request, lambda check: (text_of(check, "Id"),), start, lambda at: {"NextMarker": at[0]})

    def _change(self, request: Request, zone_id: str) -> Response:
        body = request.body.replace(rb"<Name>\052", b"<Name>*")
        changes = parse(body, "ChangeResourceRecordSets")["ChangeBatch"]["Changes"]
        if (zone := self.backend.zones.get(zone_id)) is None:
            return error(404, "NoSuchHostedZone", f"No hosted zone found with ID: {zone_id}")
        check_batch([describe(stored) for stored in zone.rrsets], changes, set(self.backend.health_checks))
        # moto compares a DELETE with the zone's history, not its state, and deletes all sets with the same identifier.
        zone.rr_changes = ChangeList()
        for key in (key_of(change["ResourceRecordSet"]) for change in changes if change["Action"] == "DELETE"):
            zone.rr_changes.append({"Action": "UPSERT", "ResourceRecordSet": {"Name": key[0], "Type": key[1]}})
        changed = {key_of(change["ResourceRecordSet"]) for change in changes}
        untouched = [stored for stored in zone.rrsets if key_of(describe(stored)) not in changed]
        response = self._moto(request)
        zone.rrsets = untouched + [stored for stored in zone.rrsets if stored not in untouched]
        change_id = f"C{secrets.token_hex(7).upper()}"
        self.polls_left[change_id] = self.pending_polls
        response.body = re.sub(r"/change/\w+", f"/change/{change_id}", response.body).replace("INSYNC", "PENDING")
        return response

    def _get_change(self, request: Request, change_id: str) -> Response:
        if change_id not in self.polls_left:
            return error(404, "NoSuchChange", f"Could not find resource with ID: {change_id}")
        response = self._moto(request)
        if self.polls_left[change_id] > 0:
            self.polls_left[change_id] -= 1
            response.body = response.body.replace("INSYNC", "PENDING")
        return response

    def _create_check(self, request: Request) -> Response:
        reference = parse(request.body, "CreateHealthCheck")["CallerReference"]
        if reference in self.references:
            return error(409, "HealthCheckAlreadyExists", "A health check with this caller reference has existed.")
        self.references.add(reference)
        return self._moto(request)

    def _delete_check(self, request: Request, check_id: str) -> Response:
        if any(stored.health_check_id == check_id for stored in self._stored()):
            return error(400, "HealthCheckInUse", "The health check is still referenced by a record set.")
        return self._moto(request)
