"""Requests as GitHub, Forgejo and GitLab send them, written from the fields that their manuals list."""

import base64
import hmac
import json
from typing import NamedTuple
from urllib.parse import urlencode

BEFORE, AFTER, ZERO = "1" * 40, "2" * 40, "0" * 40
DELIVERY = "5b1f0c52-7d0e-4a51-9c55-0d6f3f1f7a10"
COMMIT = {"id": AFTER, "message": "Grüße & 100% + more\n", "added": ["index.html"], "removed": [], "modified": []}
# A cluster that trusted these would fetch from the wrong place.
REPOSITORY = {"full_name": "someone/else", "clone_url": "https://example.invalid/else.git", "default_branch": "main"}
PUSH = {"ref": "refs/heads/main", "before": BEFORE, "after": AFTER, "commits": [COMMIT], "repository": REPOSITORY}


class Sample(NamedTuple):
    """One request."""

    headers: dict[str, str]
    body: bytes


def _sign(secret: str, content: bytes, digest: str = "sha256") -> str:
    return hmac.digest(secret.encode(), content, digest).hex()


def _encode(payload: dict, is_form: bool) -> tuple[bytes, bytes, dict[str, str]]:
    """The JSON, the body and its type."""
    text = json.dumps(payload, ensure_ascii=False).encode()
    if is_form:
        return text, urlencode({"payload": text}).encode(), {"Content-Type": "application/x-www-form-urlencoded"}
    return text, text, {"Content-Type": "application/json"}


def github(secret: str, event: str = "push", payload: dict = PUSH, is_form: bool = False) -> Sample:
    """GitHub signs the body."""
    _, body, headers = _encode(payload, is_form)
    headers |= {"User-Agent": "GitHub-Hookshot/0a1b2c3", "X-GitHub-Event": event, "X-GitHub-Delivery": DELIVERY}
    headers["X-Hub-Signature"] = f"sha1={_sign(secret, body, 'sha1')}"
    return Sample(headers | {"X-Hub-Signature-256": f"sha256={_sign(secret, body)}"}, body)


def forgejo(secret: str, is_form: bool = False) -> Sample:
    """Forgejo signs the JSON, also inside a form."""
    text, body, headers = _encode(PUSH, is_form)
    headers |= {"X-Forgejo-Event": "push", "X-Forgejo-Delivery": DELIVERY, "X-GitHub-Event": "push"}
    return Sample(headers | {"X-Forgejo-Signature": _sign(secret, text)}, body)


def gitlab(secret: str) -> Sample:
    """GitLab sends a secret token as it is, and signs with a signing token."""
    _, body, headers = _encode(PUSH | {"object_kind": "push", "checkout_sha": AFTER, "project_id": 7}, False)
    headers |= {"User-Agent": "GitLab/19.0.0", "X-Gitlab-Event": "Push Hook", "X-Gitlab-Event-UUID": DELIVERY}
    if not secret.startswith("whsec_"):
        return Sample(headers | {"X-Gitlab-Token": secret}, body)
    signature = hmac.digest(base64.b64decode(secret[6:]), f"{DELIVERY}.1790000000.".encode() + body, "sha256")
    headers |= {"webhook-id": DELIVERY, "webhook-timestamp": "1790000000"}
    return Sample(headers | {"webhook-signature": f"v1,{base64.b64encode(signature).decode()}"}, body)


def all_samples(secret: str) -> dict[str, Sample]:
    """Each host's requests, by name."""
    return {
        "GitHub": github(secret),
        "GitHub, form": github(secret, is_form=True),
        "GitHub, ping": github(secret, "ping", {"zen": "Hello.", "hook_id": 1, "repository": REPOSITORY}),
        "GitHub, deleted branch": github(secret, payload=PUSH | {"after": ZERO, "deleted": True, "commits": []}),
        "Forgejo": forgejo(secret),
        "Forgejo, form": forgejo(secret, is_form=True),
        "GitLab": gitlab(secret),
    }
