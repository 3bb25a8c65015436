"""Uploads from the Internet: over HTTPS with a token, by hand and by the manual's workflow for GitHub Actions."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from harness.certificates import make_certificate
from harness.https import authority
from harness.https import curl as ask
from harness.outside_client import OUTSIDE, put_client_outside
from harness.uploads import API, curl, new_token, pack
from lab import FLOATING, Lab
from node import PROJECT

sys.path.insert(0, os.path.join(PROJECT, "Tests", "Manual"))

from blocks import block  # noqa: E402


def send(lab: Lab, address: str, token: str, *arguments: str) -> tuple[int, str]:
    """The status and the text that curl gets for a site."""
    command = [
        "nsenter",
        f"--net=/run/netns/{lab.client}",
        "--",
        "curl",
        "-sSk",
        "-w",
        "\n%{http_code}",
        "-T",
        "site.zip",
    ]
    done = subprocess.run(
        [*command, "-H", f"Authorization: Bearer {token}", *arguments, f"{address}{API}"],
        cwd=lab.directory,
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    text, _, status = done.stdout.rpartition("\n")
    return int(status or 0), text + done.stderr


@pytest.fixture
def outside(single):
    """A node with HTTPS that the client asks from an address of the Internet; and a token."""
    node = single.nodes[0]
    put_client_outside(single)
    node.start()
    single.wait_formed()
    pack(single, "first")
    single.wait_until(lambda: send(single, f"https://{node.address}", "none")[0] == 401, "it has a certificate")
    return single, node, new_token(node)


@pytest.mark.short
def test_a_token_is_good_from_anywhere_over_https_and_only_at_home_over_http(outside):
    lab, node, token = outside
    pack(lab, "from outside")
    status, text = send(lab, f"http://{node.address}", token)
    assert status == 403 and "https://" in text and "revoke it" in text, text
    # It is not told whether the token was good, or who else may.
    assert send(lab, f"http://{node.address}", "wrong") == (status, text)
    assert lab.http("/").body != b"from outside"
    for version in ("--http1.1", "--http2"):
        pack(lab, version)
        assert send(lab, f"https://{node.address}", token, version)[0] == 200
        assert lab.http("/").body == version.encode()
    pack(lab, "by IPv6")
    assert send(lab, f"https://[{node.address6}]", token)[0] == 200
    assert curl(lab, None, token, "-T", "site.zip")[0] == 200, "as before, from the own network"
    # Everything else below api/ stays as it was.
    for path in ("/.bramble/api/status", API):
        command = [
            "nsenter",
            f"--net=/run/netns/{lab.client}",
            "--",
            "curl",
            "-sk",
            "-o",
            "/dev/null",
            "-w",
            "%{http_code}",
        ]
        asked = subprocess.run(
            [*command, "-H", f"Authorization: Bearer {token}", f"https://{node.address}{path}"],
            capture_output=True,
            check=False,
        )
        assert asked.stdout == b"403", path


def test_wrong_tokens_from_outside_are_few(outside):
    lab, node, token = outside
    address = f"https://{node.address}"
    said = [send(lab, address, f"guess{number}")[0] for number in range(10)]
    assert said[:9] == [401] * 9 and said[9] == 429, said
    assert send(lab, address, token)[0] == 429, "a right one among many guesses is not told from them"
    assert send(lab, f"https://{FLOATING}", token)[0] == 200, "others needn't wait"


def test_a_node_that_shows_its_status_to_nobody_takes_uploads_over_https(outside):
    lab, node, token = outside
    node.configuration["http"] = {"show_status_to": "nobody"}
    node.write_configuration()
    node.reload()
    lab.wait_until(lambda: curl(lab, None, token, "-T", "site.zip")[0] == 403, "none over HTTP, from nowhere")
    for place in (node.address, FLOATING):
        assert send(lab, f"https://{place}", token)[0] == 200


def test_a_proxy_has_to_be_known_and_to_say_that_it_was_https(single):
    node = single.nodes[0]
    put_client_outside(single)
    node.configuration["http"] = {"trusted_proxies": [OUTSIDE]}
    node.start()
    single.wait_formed()
    token = new_token(node)
    pack(single, "by proxy")
    passed = ("-H", "X-Forwarded-For: 198.51.100.7", "-H")
    for address, scheme, expected in (
        (node.address, "https", 200),
        (node.address, "http", 403),
        (FLOATING, "https", 403),
    ):
        status, text = send(single, f"http://{address}", token, *passed, f"X-Forwarded-Proto: {scheme}")
        assert status == expected, text
    # The limit is the visitor's, not the proxy's.
    for _ in range(11):
        send(single, f"http://{node.address}", "wrong", *passed, "X-Forwarded-Proto: https")
    assert send(single, f"http://{node.address}", token, *passed, "X-Forwarded-Proto: https")[0] == 429
    other = ("-H", "X-Forwarded-For: 198.51.100.8", "-H", "X-Forwarded-Proto: https")
    assert send(single, f"http://{node.address}", token, *other)[0] == 200


def test_a_node_out_of_service_publishes_all_the_same(outside):
    lab, node, token = outside
    assert node.run_command("drain", "--yes", "--socket", node.socket_path).returncode == 0
    pack(lab, "while drained")
    assert send(lab, f"https://{node.address}", token)[0] == 200
    assert node.run_command("resume", "--socket", node.socket_path).returncode == 0
    lab.wait_until(lambda: lab.http("/").body == b"while drained", "it serves what came meanwhile")


def steps(workflow: str) -> list[tuple[dict[str, str], str]]:
    """The environment and the script of each step of a workflow that runs commands."""
    found: list[tuple[dict[str, str], str]] = []
    environment: dict[str, str] = {}
    part = ""
    for line in workflow.splitlines():
        text = line.strip()
        if text.startswith("- "):
            environment, part, text = {}, "", text[2:]
        if text == "env:":
            part = "env"
        elif text.startswith("run:"):
            found.append((environment, text[4:].strip().removeprefix("|")))
            part = "run"
        elif part == "env":
            name, _, value = text.partition(": ")
            environment[name] = value
        elif part == "run":
            found[-1] = (environment, found[-1][1] + text + "\n")
    return found


class Runner:
    """What GitHub gives a workflow: a clone of the repository, its secrets, and bash."""

    def __init__(self, lab: Lab, text: str):
        self.lab = lab
        self.folder = Path(lab.directory, "runner")
        self.folder.mkdir()
        (self.folder / "index.html").write_text(text)

    def run(
        self, workflow: str, secrets: dict[str, str], values: dict[str, str], settings: str = ""
    ) -> tuple[int, str]:
        """Runs its scripts until one fails. `values` take the place of the manual's examples."""
        (self.folder / ".curlrc").write_text(settings)
        output = ""
        for environment, script in steps(workflow):
            known = {name: values.get(value, value) for name, value in environment.items()}
            for name, value in known.items():
                if value.startswith("${{ secrets."):
                    known[name] = secrets[value.removeprefix("${{ secrets.").removesuffix(" }}")]
            # As GitHub runs it where a step names no shell.
            command = ["nsenter", f"--net=/run/netns/{self.lab.client}", "--", "bash", "-e", "-c", script]
            done = subprocess.run(
                command,
                cwd=self.folder,
                env={"PATH": os.environ["PATH"], "HOME": str(self.folder), **known},
                capture_output=True,
                text=True,
                timeout=120,
                check=False,
            )
            output += done.stdout + done.stderr
            if done.returncode != 0:
                return done.returncode, output
        return 0, output


def workflows() -> list[str]:
    """The manual's workflow, and the same with the last step for a cluster's own certificates."""
    whole, last = block("publish-from-ci.md", "name: Publish"), block("upload.md", "BRAMBLE_AUTHORITY")
    return [whole, whole[: whole.rindex("      - env:")] + last]


def test_the_manuals_workflow_publishes_under_a_public_name(single):
    node = single.nodes[0]
    put_client_outside(single)
    make_certificate(node.directory, "example.org")
    certificate = f"{node.directory}/cert.pem"
    node.configuration["https"] = {"certificate": certificate, "key": f"{node.directory}/key.pem"}
    node.start()
    single.wait_formed()
    runner = Runner(single, "from GitHub")
    secrets = {"BRAMBLE_TOKEN": new_token(node)}
    # Instead of DNS, and of the authorities that every system trusts.
    name = f'resolve = "example.org:443:{node.address}"\n'
    trusted = f'{name}cacert = "{certificate}"\n'
    before = single.http("/").body
    status, text = runner.run(workflows()[0], secrets, {}, name)
    assert status == 60 and "certificate" in text, "a certificate that nobody knows is not taken"
    status, text = runner.run(workflows()[0], {"BRAMBLE_TOKEN": "bramble_wrong"}, {}, trusted)
    assert status == 22 and "isn't valid" in text, text
    assert single.http("/").body == before
    status, text = runner.run(workflows()[0], secrets, {}, trusted)
    assert status == 0 and "Release 1 is live" in text, text
    assert single.http("/").body == b"from GitHub"


def test_the_manuals_workflow_publishes_to_a_cluster_with_its_own_certificates(outside):
    lab, node, token = outside
    runner = Runner(lab, "from GitHub")
    trusted = authority(lab, node, FLOATING)
    reached = ("--cacert", trusted, "--resolve", f"bramble.local:443:{node.address}", "https://bramble.local/")
    lab.wait_until(lambda: ask(lab, *reached).returncode == 0, "it has a certificate of the authority")
    command = block("upload.md", "/.bramble/authority")
    printed = subprocess.run(
        [
            "nsenter",
            f"--net=/run/netns/{lab.client}",
            "--",
            "bash",
            "-e",
            "-c",
            command.replace("bramble.local", FLOATING),
        ],
        capture_output=True,
        text=True,
        check=True,
    ).stdout
    assert printed == Path(trusted).read_text()
    values = {"home.example.org": node.address}
    status, text = runner.run(workflows()[1], {"BRAMBLE_TOKEN": token, "BRAMBLE_AUTHORITY": printed}, values)
    assert status == 0 and "is live" in text, text
    assert lab.http("/").body == b"from GitHub"
    make_certificate(lab.directory, "bramble.local")
    other = Path(lab.directory, "cert.pem").read_text()
    status, text = runner.run(workflows()[1], {"BRAMBLE_TOKEN": token, "BRAMBLE_AUTHORITY": other}, values)
    assert status == 60, text
