"""Publishing over HTTP with curl and a token."""

import json
import subprocess

from harness.commands import shell
from harness.releases import write
from lab import FLOATING, Lab
from node import Node

API = "/.bramble/api/site"


def curl(lab: Lab, node: Node | None, token: str, *arguments: str, place: str = "") -> tuple[int, str]:
    """The status and the text that curl gets at a node's own address, or at the floating one."""
    url = f"http://{node.address if node else FLOATING}{API}{place}"
    done = subprocess.run(
        ["nsenter", f"--net=/run/netns/{lab.client}", "--", "curl", "-sS", "-w", "\n%{http_code}", "-H",
         f"Authorization: Bearer {token}", *arguments, url],
        cwd=lab.directory, capture_output=True, text=True, timeout=120, check=False)
    text, _, status = done.stdout.rpartition("\n")
    return int(status or 0), text + done.stderr


def new_token(node: Node, name: str = "laptop") -> str:
    """What `bramble token new` prints on the standard output, and nothing else."""
    made = node.run_command("token", "new", "--name", name, "--socket", node.socket_path)
    assert made.returncode == 0, made.stderr
    assert made.stdout.startswith("bramble_") and made.stdout.count("\n") == 1, made.stdout
    return made.stdout.strip()


def known(node: Node) -> list[str]:
    """The names of the tokens that a node knows."""
    listed = node.run_command("token", "list", "--json", "--socket", node.socket_path)
    assert listed.returncode == 0, listed.stderr
    return [token["name"] for token in json.loads(listed.stdout)]


def pack(lab: Lab, text: str) -> None:
    """Packs a site of three files as a zip and as a tar with gzip."""
    write(f"{lab.directory}/public/index.html", text)
    write(f"{lab.directory}/public/more/about.html", "about")
    write(f"{lab.directory}/public/more/style.css", "p {}")
    packed = shell(lab, "rm -f site.zip; (cd public && zip -qr ../site.zip .); tar czf site.tar.gz -C public .")
    assert packed.returncode == 0, packed.stderr
