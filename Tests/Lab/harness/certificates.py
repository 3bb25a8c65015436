"""Certificates that tests and benchmarks give to servers."""

import subprocess
from ipaddress import ip_address


def make_certificate(folder: str, name: str = "localhost") -> None:
    """Writes cert.pem and key.pem for a name or an address, with an elliptic curve as browsers expect it."""
    try:
        kind = f"IP:{ip_address(name)}"
    except ValueError:
        kind = f"DNS:{name}"
    options = "-x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 30".split()
    files = ["-keyout", f"{folder}/key.pem", "-out", f"{folder}/cert.pem"]
    subprocess.run(
        ["openssl", "req", *options, "-subj", f"/CN={name}", "-addext", f"subjectAltName={kind}", *files],
        check=True,
        capture_output=True,
    )
