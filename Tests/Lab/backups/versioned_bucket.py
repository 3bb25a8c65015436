"""A bucket with the options that Garage lacks. It answers in Garage's place: `server.proxy.fault = bucket.answer`."""

import base64
import hashlib
import secrets
from typing import NamedTuple
from urllib.parse import parse_qsl

from harness.garage import Request, error
from lab import Answer


class Version(NamedTuple):
    """Without a body, it is a delete marker."""

    key: str
    id: str
    body: bytes | None


def element(name: str, *children: str, **fields: object) -> str:
    """Writes XML."""
    return f"<{name}>{''.join(children)}{''.join(f'<{k}>{v}</{k}>' for k, v in fields.items())}</{name}>"


def document(name: str, *children: str, **fields: object) -> Answer:
    """A successful answer."""
    return Answer(200, {}, element(name, *children, **fields).encode())


class VersionedBucket:
    """`denied` has the methods and parameters that the key may not use. `cap` is the max number of stored backups."""

    def __init__(self) -> None:
        self.versions: list[Version] = []
        self.uploads: set[str] = set()
        self.denied: set[str] = set()
        self.is_locked = False
        self.encryption: str | None = None
        self.cap = 1000
        self.is_google = False
        # The fields of a lifecycle rule's NoncurrentVersionExpiration.
        self.expiration: dict[str, int] = {}

    def add(self, key: str, *bodies: bytes | None) -> None:
        """Adds versions, the latest last."""
        self.versions += [Version(key, secrets.token_hex(4) + "+/", body) for body in bodies]

    def stored(self) -> set[str]:
        """The keys that take up space."""
        return {version.key for version in self.versions if version.body}

    def current(self) -> dict[str, bytes]:
        """What a listing shows."""
        latest = {version.key: version.body for version in self.versions}
        return {key: body for key, body in latest.items() if body is not None}

    def answer(self, request: Request) -> Answer:
        """Executes a request."""
        query = dict(parse_qsl(request.query, keep_blank_values=True))
        if "lifecycle" in query and self.expiration:
            rule = element("Rule", element("NoncurrentVersionExpiration", **self.expiration), Status="Enabled")
            return document("LifecycleConfiguration", rule)
        if self.denied & {request.method, *query} or not (request.key or "prefix" in query):
            return error(403, "AccessDenied")
        if not request.key:
            is_native = self.is_google and "x-amz-interop-list-objects-format" not in request.headers
            return document("ListBucketResult") if is_native and "versions" in query else self._list(query)
        if request.method == "PUT":
            return self._put(request)
        if request.method == "DELETE":
            return self._delete(request.key, query)
        body = self.current().get(request.key)
        return error(404, "NoSuchKey") if body is None else Answer(200, {"etag": '"no-md5"'}, body)

    def _put(self, request: Request) -> Answer:
        checksum = base64.b64encode(hashlib.md5(request.body).digest()).decode()
        if self.is_locked and request.headers.get("content-md5") != checksum:
            return error(400, "InvalidRequest")
        if request.headers.get("x-amz-server-side-encryption") != self.encryption:
            return error(403, "AccessDenied")
        if len(self.stored()) >= self.cap:
            return error(403, "QuotaExceeded")
        self.add(request.key, request.body)
        return Answer(200, {"etag": '"no-md5"'}, b"")

    def _delete(self, key: str, query: dict[str, str]) -> Answer:
        if not query:
            self.add(key, None)
            return Answer(204, {"x-amz-delete-marker": "true"}, b"")
        if "uploadId" in query:
            self.uploads.discard(key)
        for version in [each for each in self.versions if (each.key, each.id) == (key, query.get("versionId"))]:
            if self.is_locked and version.body is not None:
                return Answer(403, {}, element("Error", Message="object protected by object lock").encode())
            self.versions.remove(version)
        return Answer(204, {}, b"")

    def _list(self, query: dict[str, str]) -> Answer:
        prefix = query["prefix"]
        if "uploads" in query:
            entries = [element("Upload", Key=key, UploadId="u") for key in self.uploads if key.startswith(prefix)]
            return document("ListMultipartUploadsResult", *entries)
        if "versions" not in query:
            sizes = {key: len(body) for key, body in self.current().items() if key.startswith(prefix)}
            return document("ListBucketResult", *(element("Contents", Key=key, Size=sizes[key]) for key in sizes))
        rest = sorted((each for each in self.versions[::-1] if each.key.startswith(prefix)), key=lambda each: each.key)
        if "key-marker" in query:
            rest = rest[[each.id for each in rest].index(query["version-id-marker"]) + 1 :]
        latest = {each.key: each.id for each in self.versions}
        entries = []
        for key, name, body in rest[:3]:
            kind = "DeleteMarker" if body is None else "Version"
            entries.append(element(kind, Key=key, VersionId=name, IsLatest=str(latest[key] == name).lower()))
        if len(rest) <= 3:
            return document("ListVersionsResult", *entries)
        markers = {"NextKeyMarker": rest[2].key, "NextVersionIdMarker": rest[2].id}
        return document("ListVersionsResult", *entries, IsTruncated="true", **markers)
