"""The same requests over HTTP, HTTPS and HTTP/2: a line of conformance.jsonl is one with its answer."""

import http.client
import json
import os
import subprocess

import pytest
from lab import Lab
from namespace import within

with open(os.path.join(os.path.dirname(__file__), "conformance.jsonl"), encoding="utf-8") as table:
    CASES = [json.loads(line) for line in table]

SITE = {
    "index.html": "home",
    "about.html": "about",
    "blog/index.html": "blog",
    "blog/404.html": "nothing in the blog",
    "digits.txt": "0123456789",
    "long.txt": "all work and no play makes jack a dull boy\n" * 100,
    "secret/index.html": "secret",
    "_redirects": "/old/* /new/:splat 302\n",
    "_headers": "/*\n  X-From: headers\n/secret/*\n  Basic-Auth: ann:one\n",
}


def write(folder: str) -> None:
    for path, text in SITE.items():
        os.makedirs(os.path.dirname(f"{folder}/{path}"), exist_ok=True)
        with open(f"{folder}/{path}", "w", encoding="utf-8") as file:
            file.write(text)


def fields(case: dict) -> dict[str, str]:
    return {**{f"x-{number}": "1" for number in range(case.get("many", 0))}, **case.get("send", {})}


def plain(lab: Lab, case: dict) -> tuple[int, dict[str, str], bytes]:
    """By HTTP/1.1, with the target as it stands."""

    def ask() -> tuple[int, dict[str, str], bytes]:
        connection = http.client.HTTPConnection(lab.nodes[0].address, timeout=20)
        try:
            connection.putrequest(case.get("method", "GET"), case["target"], skip_accept_encoding=True)
            for name, value in fields(case).items():
                connection.putheader(name, value)
            connection.endheaders()
            answer = connection.getresponse()
            return answer.status, {name.lower(): value for name, value in answer.getheaders()}, answer.read()
        finally:
            connection.close()

    return within(lab.client, ask)


def by_curl(lab: Lab, case: dict, version: str) -> tuple[int, dict[str, str], bytes]:
    """By HTTPS."""
    method, folder = case.get("method", "GET"), lab.directory
    command = [
        "nsenter",
        f"--net=/run/netns/{lab.client}",
        "--",
        "curl",
        "-skg",
        version,
        "--max-time",
        "20",
        "-D",
        f"{folder}/head",
        "-o",
        f"{folder}/body",
        "--path-as-is",
        *(["-I"] if method == "HEAD" else ["-X", method]),
    ]
    for name, value in fields(case).items():
        command += ["-H", f"{name}: {value}"]
    open(f"{folder}/body", "wb").close()
    subprocess.run([*command, f"https://{lab.nodes[0].address}{case['target']}"], check=True)
    with open(f"{folder}/head", encoding="latin-1") as file:
        lines = file.read().strip().splitlines()
    assert lines[0].startswith("HTTP/2" if version == "--http2" else "HTTP/1.1")
    with open(f"{folder}/body", "rb") as file:
        body = b"" if method == "HEAD" else file.read()
    return (
        int(lines[0].split()[1]),
        {line.split(": ", 1)[0].lower(): line.split(": ", 1)[1] for line in lines[1:] if ": " in line},
        body,
    )


@pytest.fixture(scope="module")
def served():
    """One node with the site, shared by tests that only read."""
    with Lab(1) as lab:
        write(lab.nodes[0].site_path)
        lab.start()
        lab.wait_formed()
        yield lab


@pytest.mark.parametrize("way", ["HTTP/1.1", "HTTPS", "HTTP/2"])
@pytest.mark.short
def test_each_request_is_answered_as_the_standards_say(served, way):
    wrong = []
    for case in CASES:
        if way == "HTTP/1.1":
            status, headers, body = plain(served, case)
        else:
            status, headers, body = by_curl(served, case, "--http2" if way == "HTTP/2" else "--http1.1")
        expected = {
            "status": case["status"],
            **{f"header {name}": value for name, value in case.get("headers", {}).items()},
            **{f"header {name}": None for name in case.get("absent", [])},
        }
        found = {
            "status": status,
            **{name: headers.get(name.removeprefix("header ")) for name in expected if name != "status"},
        }
        if "body" in case:
            expected["body"], found["body"] = case["body"], body.decode()
        if expected != found:
            wrong.append((case["why"], expected, found))
    assert not wrong, "\n".join(map(str, wrong))
