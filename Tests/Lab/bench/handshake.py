"""Makes all servers do the TLS handshake that browsers do, and checks that they do.

OpenSSL's settings differ between machines. With a client that prefers P-384, one server accepts that and the next asks
for X25519, which is ten times faster.
"""

import os
import re
import subprocess
from typing import NamedTuple

from bench.children import HarnessError

SETTINGS = """openssl_conf = start
[start]
ssl_conf = ssl
[ssl]
system_default = defaults
[defaults]
Groups = X25519:P-256
Ciphersuites = TLS_AES_128_GCM_SHA256
"""


class Handshake(NamedTuple):
    """What a client and a server have agreed on."""

    version: str
    cipher: str
    group: str
    # wrk resumes a connection's last session when it connects again.
    resumes: bool


def prefer_as_browsers_do(folder: str) -> None:
    """Sets OpenSSL's preferences for the programs that this process starts from now on."""
    with open(f"{folder}/openssl.cnf", "w", encoding="ascii") as file:
        file.write(SETTINGS)
    os.environ["OPENSSL_CONF"] = file.name


def handshake_at(port: int, folder: str) -> Handshake:
    """Connects twice."""
    said = [
        subprocess.run(
            ["openssl", "s_client", "-connect", f"127.0.0.1:{port}", "-ign_eof", option, f"{folder}/session"],
            input="HEAD /1k.bin HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n",
            capture_output=True,
            text=True,
            check=False,
            timeout=30,
        ).stdout
        for option in ("-sess_out", "-sess_in")
    ]
    agreed, group = re.search(r"New, (\S+), Cipher is (\S+)", said[0]), re.search(r"Temp Key: (.+),", said[0])
    if not agreed or not group:
        raise HarnessError(f"no TLS handshake at port {port}: {said[0][-500:]}")
    return Handshake(agreed[1], agreed[2], group[1], "Reused, " in said[1])


def check_same(ports: dict[str, int], folder: str) -> Handshake:
    """The handshake of all these servers, by their names. Fails if they differ."""
    found = {name: handshake_at(port, folder) for name, port in ports.items()}
    if len(set(found.values())) > 1:
        raise HarnessError(f"the servers' handshakes differ: {found}")
    return next(iter(found.values()))
