"""The checks that Route 53 makes and moto doesn't: signatures, the schema's order, and the rules for a batch."""

import calendar
import re
import time
from xml.etree import ElementTree
from xml.sax.saxutils import escape

import botocore.session
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.model import Shape
from provider import Request, Response, is_valid

NAMESPACE = "https://route53.amazonaws.com/doc/2013-04-01/"
MODEL = botocore.session.get_session().get_service_model("route53")
AUTHORIZATION = re.compile(
    r"AWS4-HMAC-SHA256 Credential=(\w+)/\d{8}/us-east-1/route53/aws4_request, ?SignedHeaders=(\S+), ?Signature=(\w+)"
)


def error(status: int, code: str, message: str) -> Response:
    """An error in Route 53's format."""
    fields = f"<Type>Sender</Type><Code>{code}</Code><Message>{escape(message)}</Message>"
    body = f'<ErrorResponse xmlns="{NAMESPACE}"><Error>{fields}</Error><RequestId>1</RequestId></ErrorResponse>'
    return Response(status, f'<?xml version="1.0"?>\n{body}', {"Content-Type": "text/xml"})


def check_signature(request: Request, credentials: dict[str, str], now: float) -> None:
    """Raises a response unless botocore computes the same signature, and it is fresh."""
    match, timestamp = AUTHORIZATION.fullmatch(request.headers["Authorization"] or ""), request.headers["X-Amz-Date"]
    if not match or not timestamp or "host" not in match[2].split(";"):
        raise error(400, "IncompleteSignature", "The Authorization header is malformed.")
    if match[1] != credentials["access_key_id"]:
        raise error(403, "InvalidClientTokenId", "The security token included in the request is invalid.")
    headers = {name: request.headers[name] for name in match[2].split(";")}
    url = f"https://{request.headers['Host']}{request.path}"
    # With decoded parameters, botocore encodes them itself, as the service does.
    copy = AWSRequest(request.method, url, headers, data=request.body, params=request.query)
    copy.context["timestamp"] = timestamp
    signer = SigV4Auth(Credentials(match[1], credentials["secret_access_key"]), "route53", "us-east-1")
    if signer.signature(signer.string_to_sign(copy, signer.canonical_request(copy)), copy) != match[3]:
        raise error(403, "SignatureDoesNotMatch", "The request signature we calculated does not match.")
    if abs(calendar.timegm(time.strptime(timestamp, "%Y%m%dT%H%M%SZ")) - now) > 300:
        raise error(403, "SignatureDoesNotMatch", f"Signature expired: {timestamp} is more than 5 min. off.")


def parse(body: bytes, operation: str) -> dict:
    """A request's body, if it follows botocore's model of the operation."""
    try:
        root = ElementTree.fromstring(body)
    except ElementTree.ParseError as problem:
        raise error(400, "MalformedInput", str(problem)) from None
    if root.tag != f"{{{NAMESPACE}}}{operation}Request":
        raise error(400, "InvalidInput", f"Invalid XML ; unexpected root {root.tag}")
    fields = _read(root, MODEL.operation_model(operation).input_shape)
    assert isinstance(fields, dict)
    return fields


def _read(element: ElementTree.Element, shape: Shape) -> dict | list | str:
    names = [child.tag.removeprefix(f"{{{NAMESPACE}}}") for child in element]
    invalid = error(400, "InvalidInput", f"Invalid XML ; {shape.name} can't consist of {names or element.text}")
    if shape.type_name == "list":
        if set(names) != {shape.member.serialization["name"]}:
            raise invalid
        return [_read(child, shape.member) for child in element]
    if shape.type_name == "structure":
        members = {name: member for name, member in shape.members.items() if "location" not in member.serialization}
        in_order = [name for name in members if name in names or name in shape.required_members]
        if names != in_order:
            raise invalid
        return {name: _read(child, members[name]) for name, child in zip(names, element, strict=True)}
    text = element.text or ""
    if shape.type_name == "string":
        if (shape.enum and text not in shape.enum) or len(text) > shape.metadata.get("max", len(text)):
            raise invalid
    return text


def key_of(record_set: dict) -> tuple[str, str, str]:
    """What identifies a record set."""
    return record_set["Name"].rstrip("."), record_set["Type"], record_set.get("SetIdentifier", "")


def _comparable(record_set: dict) -> dict:
    values = sorted(record["Value"] for record in record_set.get("ResourceRecords", []))
    return record_set | {"Name": key_of(record_set)[0], "ResourceRecords": values}


def check_batch(current: list[dict], changes: list[dict], health_checks: set[str]) -> None:
    """Raises a response unless all changes apply, one after the other."""
    state = {key_of(record_set): _comparable(record_set) for record_set in current}

    def refuse(message: str) -> Response:
        return error(400, "InvalidChangeBatch", f"[{message}]")

    for change in changes:
        key, new = key_of(change["ResourceRecordSet"]), _comparable(change["ResourceRecordSet"])
        name, kind, _ = key
        subject = f"resource record set [name='{name}.', type='{kind}']"
        if change["Action"] == "DELETE":
            if key not in state:
                raise refuse(f"Tried to delete {subject} but it was not found")
            if state.pop(key) != new:
                raise refuse(f"Tried to delete {subject} but the values provided do not match the current values")
            continue
        if change["Action"] == "CREATE" and key in state:
            raise refuse(f"Tried to create {subject} but it already exists")
        for value in new["ResourceRecords"]:
            if not is_valid(kind, value) or (kind == "TXT" and not value.startswith('"')):
                raise refuse(f"Invalid Resource Record: encountered with '{value}'")
        if "HealthCheckId" in new and new["HealthCheckId"] not in health_checks:
            raise error(404, "NoSuchHealthCheck", f"No health check exists with the ID {new['HealthCheckId']}")
        for other in (other for other_key, other in state.items() if other_key[0] == name and other_key != key):
            has_other_policy = ("Failover" in other) != ("Failover" in new)
            is_same_role = "Failover" in new and other.get("Failover") == new["Failover"]
            if (has_other_policy or is_same_role) if other["Type"] == kind else "CNAME" in (kind, other["Type"]):
                raise refuse(f"RRSet of type {kind} with DNS name {name}. is not permitted: it conflicts with another")
        state[key] = new
