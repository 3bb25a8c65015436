"""Well-known tools look for faults in a node's web server. Ends with 1 if one of them finds any.

testssl.sh looks at HTTPS, slowhttptest keeps connections busy with slow requests, and h2load sends many at once.
"""

import csv
import json
import os
import re
import subprocess
import sys
from collections.abc import Callable
from typing import NamedTuple

from lab import Lab

# What testssl.sh says of every cluster, and why it is no fault.
KNOWN = {
    "cert_chain_of_trust": "the cluster vouches for itself: browsers know it once they are told",
    "cert_revocation": "a private authority has no place to publish what it revokes",
    "cert_validityPeriod": "25 years where the machine doesn't know the time, as in many labs; else 800 days",
    "cipher_order": "the client chooses among ciphers that are all strong",
    "HSTS": "off until the owner sets `strict`, for browsers that have heard it can't go back",
    "engine_problem": "about this machine's openssl",
}
HARMLESS = ("OK", "INFO", "DEBUG")


def run(lab: Lab, *command: str) -> str:
    """What a tool prints that runs at the client's place on the wire."""
    done = subprocess.run(
        ["nsenter", f"--net=/run/netns/{lab.client}", "--", *command],
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        text=True, errors="replace", check=False, timeout=600, cwd=lab.directory,
    )  # fmt: skip
    return done.stdout


def tls_faults(lab: Lab, *options: str) -> list[str]:
    """What testssl.sh finds: with options, only in what they name."""
    found = f"{lab.directory}/testssl.json"
    said = run(lab, "testssl", "--quiet", "--color", "0", "--warnings", "off", "--nodns", "none", *options,
               "--jsonfile", found, f"https://{lab.nodes[0].address}")  # fmt: skip
    try:
        with open(found, encoding="utf-8") as file:
            findings = json.load(file)
    except (OSError, ValueError):
        findings = []
    if not any(finding["id"] in ("TLS1_3", "cipherlist_STRONG") for finding in findings):
        return [f"testssl.sh didn't get through: {said[-2000:]}"]
    os.remove(found)
    return [
        f"{finding['severity']} {finding['id']}: {finding['finding']}"
        for finding in findings
        if finding["severity"] not in HARMLESS and finding["id"] not in KNOWN
    ]


class Slowness(NamedTuple):
    """A way to be slow, as slowhttptest knows it."""

    what: str
    options: tuple[str, ...]


SLOW = [
    Slowness("slow headers", ("-H", "-i", "3")),
    Slowness("slow bodies", ("-B", "-i", "3", "-t", "POST")),
    Slowness("slow readers", ("-X", "-w", "10", "-y", "20", "-n", "5", "-k", "3")),
]


def slow_faults(lab: Lab, slowness: Slowness, scheme: str, seconds: int, connections: int = 1000) -> list[str]:
    """Whether others still get an answer while so many clients are slow."""
    said = run(lab, "slowhttptest", *slowness.options, "-c", str(connections), "-r", "500", "-l", str(seconds),
               "-p", "10", "-g", "-o", "slow", "-u", f"{scheme}://{lab.nodes[0].address}/")  # fmt: skip
    try:
        with open(f"{lab.directory}/slow.csv", encoding="utf-8", newline="") as file:
            rows = [{name.strip(): int(value) for name, value in row.items() if name} for row in csv.DictReader(file)]
    except (OSError, ValueError):
        return [f"slowhttptest didn't get through: {said[-2000:]}"]
    os.remove(f"{lab.directory}/slow.csv")
    if not any(row["Connected"] + row["Closed"] for row in rows):
        return [f"{slowness.what} by {scheme}: nobody got a connection"]
    return [
        f"{slowness.what} by {scheme}: none for others in second {row['Seconds']}, with {row['Connected']} connected"
        for row in rows
        if not row["Service Available"]
    ]


def load_faults(lab: Lab, requests: int, *options: str) -> list[str]:
    """Whether h2load gets all answers, each with 200."""
    said = run(lab, "h2load", "-n", str(requests), *options, f"https://{lab.nodes[0].address}/")
    expected = (f"{requests} succeeded, 0 failed, 0 errored, 0 timeout", f"status codes: {requests} 2xx,")
    if all(words in said for words in expected):
        return []
    lines = re.findall(r"^(?:requests|status codes|Application protocol).*", said, re.MULTILINE) or [said[-500:]]
    return [f"h2load {' '.join(options)}: {'; '.join(lines)}"]


def start(lab: Lab) -> None:
    """Starts the node, and waits until it has HTTPS."""
    lab.start()
    lab.wait_formed()
    address = f"https://{lab.nodes[0].address}/"
    lab.wait_until(
        lambda: "200" in run(lab, "curl", "-sko", "/dev/null", "-w", "%{http_code}", address), "HTTPS is there"
    )


def main() -> int:
    """Runs everything, and says what was found."""
    loads = {
        "HTTP/2, 20 connections with 10 requests each at a time": (20_000, "-c", "20", "-m", "10"),
        "HTTP/2 with small windows": (2000, "-c", "10", "-m", "20", "-w", "10", "-W", "10"),
        "HTTP/1.1 over HTTPS": (20_000, "--h1", "-c", "50", "-m", "5"),
    }
    checks: dict[str, Callable[[Lab], list[str]]] = {
        **{name: lambda lab, load=load: load_faults(lab, *load) for name, load in loads.items()},
        **{
            f"a thousand clients: {slow.what} by {scheme}": lambda lab, slow=slow, scheme=scheme: slow_faults(
                lab, slow, scheme, 30
            )
            for slow in SLOW
            for scheme in ("http", "https")
        },
        "TLS": tls_faults,
    }
    failed = 0
    # All clients come from one address here, and what is looked at is whether a thousand of them leave room for others.
    with Lab(1, {"http": {"max_connections_per_visitor": 2048}}) as lab:
        start(lab)
        for name, check in checks.items():
            faults = check(lab)
            print(f"{'FAULT' if faults else 'ok   '} {name}", flush=True)
            print("".join(f"      {fault}\n" for fault in faults), end="", flush=True)
            failed += bool(faults)
        if not lab.nodes[0].running:
            print("FAULT the node has ended\n" + lab.nodes[0].log()[-2000:])
            failed += 1
    print("\nNo fault, but for these, as expected:" if not failed else f"\n{failed} with faults. These are expected:")
    print("\n".join(f"  {name}: {why}" for name, why in KNOWN.items()))
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
