"""A stand-in for GitHub's releases, and a runner for the workflow's steps.

gh uses plain HTTP for github.localhost. The stand-in is its clients' proxy, so they never look up that name.
"""

import json
import re
import threading
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, unquote, urlsplit

import yaml
from checkout import PROJECT, Checkout

SERVER, REPOSITORY, TOKEN = "http://github.localhost", "ann/pis", "token-of-the-run"
API = f"http://api.github.localhost/repos/{REPOSITORY}/releases"
RELEASES = f"{SERVER}/{REPOSITORY}/releases"
WORKFLOW = yaml.safe_load((PROJECT / ".github/workflows/release.yml").read_text(encoding="utf-8"))
Reply = tuple[int, dict | bytes | str]


class Handler(BaseHTTPRequestHandler):
    server: "GitHub"
    protocol_version = "HTTP/1.1"

    def answer(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with self.server.lock:
            status, reply = self.server.reply(self.command, self.path, self.headers.get("Authorization"), body)
        self.send_response(status)
        if isinstance(reply, str):
            self.send_header("Location", reply)
            reply = b""
        elif isinstance(reply, dict):
            self.send_header("Content-Type", "application/json")
            reply = json.dumps(reply).encode()
        self.send_header("Content-Length", str(len(reply)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(reply)

    do_GET = do_HEAD = do_POST = do_PATCH = do_DELETE = answer

    def log_message(self, *_: object) -> None:
        pass


class GitHub(ThreadingHTTPServer):
    """Like the original, it renames assets, refuses a second one of a name, hides drafts and redirects downloads."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.proxy = f"http://127.0.0.1:{self.server_port}"
        self.lock = threading.Lock()
        self.releases: list[dict] = []
        self.blobs: list[bytes] = []
        self.secrets: dict[str, str] = {}
        # Uploads of this name fail.
        self.refused = ""
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def published(self, tag: str | None = None) -> dict | None:
        """The release of a tag, or the latest."""
        found = [each for each in self.releases if not each["draft"] and tag in (None, each["tag_name"])]
        return found[-1] if found else None

    def reply(self, method: str, url: str, authorization: str | None, body: bytes) -> Reply:
        if found := re.fullmatch(rf"{RELEASES}/(?:latest/download|download/([^/]+))/([^/]+)", url):
            assets = (self.published(found[1]) or {}).get("assets", [])
            named = [each["id"] for each in assets if each["name"] == unquote(found[2])]
            return (302, f"http://assets.github.localhost/{named[0]}?signed=1") if named else (404, b"")
        if found := re.fullmatch(r"http://assets\.github\.localhost/(\d+)\?signed=1", url):
            return 200, self.blobs[int(found[1])]
        # gh looks for a draft of the tag, too.
        if url == "http://api.github.localhost/graphql":
            return 200, {"data": {"repository": {"release": None}}}
        if not url.startswith(API):
            return 404, {"message": "Not Found"}
        if authorization != f"token {TOKEN}":
            return 401, {"message": "Bad credentials"}
        return self.api(method, url.removeprefix(API), body)

    def api(self, method: str, url: str, body: bytes) -> Reply:
        match method, urlsplit(url).path.split("/")[1:]:
            case "POST", []:
                own = f"{API}/{len(self.releases)}"
                links = {"id": len(self.releases), "url": own, "upload_url": own + "/assets{?name,label}"}
                self.releases.append(json.loads(body) | links | {"assets": []})
                return 201, self.releases[-1]
            case "GET" | "HEAD", ["tags", tag] if published := self.published(tag):
                return 200, published
            case "PATCH", [number]:
                self.releases[int(number)] |= json.loads(body)
                return 200, self.releases[int(number)]
            case "POST", [number, "assets"]:
                name = re.sub(r"[^\w.+-]", ".", parse_qs(urlsplit(url).query)["name"][0])
                assets = self.releases[int(number)]["assets"]
                if not body or name == self.refused or name.lower() in (each["name"].lower() for each in assets):
                    return 422, {"message": "Validation Failed"}
                assets.append({"id": len(self.blobs), "name": name, "url": f"{API}/assets/{len(self.blobs)}"})
                self.blobs.append(body)
                return 201, {"name": name}
            case "DELETE", ["assets", number]:
                for release in self.releases:
                    release["assets"] = [each for each in release["assets"] if each["id"] != int(number)]
                return 204, b""
        return 404, {"message": "Not Found"}

    def get(self, url: str) -> bytes:
        """Downloads as anybody can, without a token."""
        with urllib.request.build_opener(urllib.request.ProxyHandler({"http": self.proxy})).open(url) as answer:
            return answer.read()

    def run_workflow(self, checkout: Checkout, event: str, ref: str = "main") -> tuple[int, str]:
        """Runs the workflow's steps after the checkout, until one fails. Returns the status and the output."""
        checkout.run(f"git checkout --quiet --detach {ref}; rm -rf .build")
        outputs = checkout.write(checkout.home / "outputs", "")
        runner = {
            "GITHUB_SERVER_URL": SERVER,
            "GITHUB_REPOSITORY": REPOSITORY,
            "GITHUB_EVENT_NAME": event,
            "GITHUB_REF_NAME": ref,
            "GITHUB_OUTPUT": str(outputs),
            "HTTP_PROXY": self.proxy,
            "HTTPS_PROXY": self.proxy,
            "GH_NO_UPDATE_NOTIFIER": "1",
        }
        context, log = self.secrets | {"github.token": TOKEN}, ""
        steps = WORKFLOW["jobs"]["release"]["steps"]
        for step in steps[["uses" in each for each in steps].index(True) + 1 :]:
            if "if" in step and not context.get(step["if"]):
                continue
            variables = {name: context.get(value.strip("${ }"), "") for name, value in step["env"].items()}
            status, output = checkout.try_to(step["run"], **runner, **variables)
            log += output
            if status != 0:
                return status, log
            for line in outputs.read_text().splitlines():
                name, _, value = line.partition("=")
                context[f"steps.{step.get('id')}.outputs.{name}"] = value
        return 0, log
