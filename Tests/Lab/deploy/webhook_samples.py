"""Requests in the form in which GitHub, Forgejo and GitLab send them.

These aren't replays: the tests sign each body with their own secret. `webhook_payloads.py` says where the bodies'
fields come from, and `WebhookVerifierTests.swift` has signatures that others have published.

- GitHub: the headers and their case are those that receivers logged from 2022 to 2024, as in `docs/github-webhooks.md`
  of github.com/joostvdg/gitstafette. The order, and the signature headers, are as GitHub's page of recent deliveries
  shows them. The places of Host, User-Agent, Content-Length and Connection are derived from Go's HTTP client.
- Forgejo: no recorded headers were found. They and the signed text are derived from its sender, in
  `services/webhook/shared/payloader.go` and `default.go`, in the order in which Go writes them. Apart from the names
  of a few headers, a recorded delivery of Gitea has the same form.
- GitLab: the headers and their case are those that receivers logged from versions 16 to 19. The order is derived from
  `app/services/web_hook_service.rb` and Ruby's HTTP client. No delivery with `Webhook-Signature` was found, so that
  header follows the Standard Webhooks specification.
"""

import base64
import hmac
import json
from typing import NamedTuple
from urllib.parse import urlencode

from deploy.webhook_payloads import HOST, ZERO, forgejo_push, github_ping, github_push, gitlab_push

DELIVERY, TIMESTAMP = "5b1f0c52-7d0e-4a51-9c55-0d6f3f1f7a10", "1790000000"


class Sample(NamedTuple):
    """One request. Its headers lack Host and Content-Length."""

    headers: dict[str, str]
    body: bytes

    def head(self, path: str, host: str, framing: str = "") -> bytes:
        """The head as it is sent. `framing` replaces the line with Content-Length."""
        lines = [f"{name}: {value}" for name, value in self.headers.items()]
        framing = framing or f"Content-Length: {len(self.body)}"
        if self.headers.get("User-Agent", "").startswith("GitLab"):
            lines += [f"Host: {host}", framing]
        else:
            lines = [f"Host: {host}", *lines[:1], framing, *lines[1:]]
        return "\r\n".join([f"POST {path} HTTP/1.1", *lines, "", ""]).encode()


def _sign(secret: str, content: bytes, digest: str = "sha256") -> str:
    return hmac.digest(secret.encode(), content, digest).hex()


def _compact(payload: dict) -> bytes:
    return json.dumps(payload, ensure_ascii=False, separators=(",", ":")).encode()


def _encode(text: bytes, is_form: bool) -> tuple[bytes, str]:
    """The body and its type."""
    if is_form:
        return urlencode({"payload": text}).encode(), "application/x-www-form-urlencoded"
    return text, "application/json"


def github(secret: str, event: str = "push", payload: dict | None = None, is_form: bool = False) -> Sample:
    """GitHub signs the body."""
    body, content_type = _encode(_compact(payload or github_push()), is_form)
    headers = {
        "User-Agent": "GitHub-Hookshot/0a1b2c3",
        "Accept": "*/*",
        "Content-Type": content_type,
        "X-Github-Delivery": DELIVERY,
        "X-Github-Event": event,
        "X-Github-Hook-Id": "100000003",
        "X-Github-Hook-Installation-Target-Id": "100000002",
        "X-Github-Hook-Installation-Target-Type": "repository",
        "X-Hub-Signature": f"sha1={_sign(secret, body, 'sha1')}",
        "X-Hub-Signature-256": f"sha256={_sign(secret, body)}",
        "Connection": "close",
    }
    return Sample(headers, body)


def forgejo(secret: str, is_form: bool = False) -> Sample:
    """Forgejo signs the JSON, also inside a form, and also in the headers that have GitHub's names."""
    text = json.dumps(forgejo_push(), ensure_ascii=False, indent=2).replace("&", "\\u0026").encode()
    body, content_type = _encode(text, is_form)
    headers = {"User-Agent": "Go-http-client/1.1", "Content-Type": content_type}
    for name in ("Forgejo", "GitHub", "Gitea", "Gogs"):
        headers |= {f"X-{name}-Delivery": DELIVERY, f"X-{name}-Event": "push", f"X-{name}-Event-Type": "push"}
        if name != "GitHub":
            headers[f"X-{name}-Signature"] = _sign(secret, text)
    headers["X-Hub-Signature"] = f"sha1={_sign(secret, text, 'sha1')}"
    headers["X-Hub-Signature-256"] = f"sha256={_sign(secret, text)}"
    return Sample(headers | {"Accept-Encoding": "gzip"}, body)


def gitlab(secret: str, is_signed: bool = False) -> Sample:
    """GitLab sends a secret token as it is, and signs with a signing token."""
    body = _compact(gitlab_push())
    headers = {
        "Content-Type": "application/json",
        "User-Agent": "GitLab/19.3.0",
        "Idempotency-Key": DELIVERY,
        "X-Gitlab-Event": "Push Hook",
        "X-Gitlab-Webhook-Uuid": DELIVERY,
        "X-Gitlab-Instance": f"https://{HOST}",
        "Webhook-Id": DELIVERY,
        "Webhook-Timestamp": TIMESTAMP,
    }
    if is_signed:
        key = base64.b64decode(secret.removeprefix("whsec_"))
        signature = hmac.digest(key, f"{DELIVERY}.{TIMESTAMP}.".encode() + body, "sha256")
        headers["Webhook-Signature"] = f"v1,{base64.b64encode(signature).decode()}"
    else:
        headers["X-Gitlab-Token"] = secret
    headers |= {"X-Gitlab-Event-Uuid": DELIVERY, "Accept-Encoding": "gzip;q=1.0,deflate;q=0.6,identity;q=0.3"}
    return Sample(headers | {"Accept": "*/*", "Connection": "close"}, body)


def all_samples(secret: str) -> dict[str, Sample]:
    """Each host's requests, by name."""
    deletion = {"after": ZERO, "deleted": True, "commits": [], "head_commit": None}
    return {
        "GitHub": github(secret),
        "GitHub, form": github(secret, is_form=True),
        "GitHub, ping": github(secret, "ping", github_ping()),
        "GitHub, ping as a form": github(secret, "ping", github_ping(), is_form=True),
        "GitHub, deleted branch": github(secret, payload=github_push() | deletion),
        "Forgejo": forgejo(secret),
        "Forgejo, form": forgejo(secret, is_form=True),
        "GitLab": gitlab(secret),
    }
