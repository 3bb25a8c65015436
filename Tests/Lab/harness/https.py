"""An HTTPS client, and the cluster's certificate authority."""

import os
import subprocess

from lab import Lab
from node import Node


def curl(lab: Lab, *arguments: str) -> subprocess.CompletedProcess:
    """Runs curl at the client's place on the wire."""
    command = ["nsenter", f"--net=/run/netns/{lab.client}", "--", "curl", "-sS", "--max-time", "20", *arguments]
    return subprocess.run(command, capture_output=True, check=False)


def authority(lab: Lab, node: Node, address: str | None = None) -> str:
    """The file that makes browsers trust the cluster, as curl wants it."""

    def offered() -> bytes | None:
        answer = lab.http("/.bramble/authority", address=address or node.address)
        return answer.body if answer.status == 200 else None

    path = os.path.join(lab.directory, f"authority-{node.name}.pem")
    subprocess.run(
        ["openssl", "x509", "-inform", "der", "-out", path],
        input=lab.wait_until(offered, "there is an authority"),
        check=True,
    )
    return path
