"""An issuer of certificates in a lab: Debian's `pebble`, at the client's place on the wire, and its name server."""

import json
import os
import subprocess

from harness.certificates import make_certificate
from lab import Lab

ADDRESS = Lab.address_of(190)  # the client's
DIRECTORY = f"https://{ADDRESS}:14000/dir"


class Issuer:
    """Both programs, in the client's namespace: they end with the lab."""

    def __init__(
        self, lab: Lab, lifetime: int = 90 * 86400, accounts: dict[str, str] | None = None, **settings: str
    ) -> None:
        """`accounts`: HMAC keys by their IDs, for an issuer that needs external account binding."""
        self.lab = lab
        self.folder = os.path.join(lab.directory, "issuer")
        self.trusted = os.path.join(self.folder, "cert.pem")
        self.log_path = os.path.join(self.folder, "log")
        os.makedirs(self.folder)
        make_certificate(self.folder, ADDRESS)
        configuration = {
            "listenAddress": f"{ADDRESS}:14000",
            "managementListenAddress": f"{ADDRESS}:15000",
            "certificate": self.trusted,
            "privateKey": os.path.join(self.folder, "key.pem"),
            "httpPort": 80,
            "tlsPort": 443,
            "certificateValidityPeriod": lifetime,
            "externalAccountBindingRequired": bool(accounts),
            "externalAccountMACKeys": accounts or {},
        }
        path = os.path.join(self.folder, "pebble.json")
        with open(path, "w", encoding="utf-8") as file:
            json.dump({"pebble": configuration}, file)
        names = ["-dns01", "127.0.0.1:8053", "-management", "127.0.0.1:8055", "-defaultIPv4", "", "-defaultIPv6", ""]
        others = ["-http01", "", "-https01", "", "-tlsalpn01", ""]
        self._start(["pebble-challtestsrv", *names, *others], {})
        command = ["pebble", "-config", path, "-dnsserver", "127.0.0.1:8053"]
        # It takes seconds to validate, and refuses good nonces, as Let's Encrypt does.
        self.process = self._start(command, {"PEBBLE_VA_SLEEPTIME": "3", "PEBBLE_WFE_NONCEREJECT": "15", **settings})
        lab.wait_until(lambda: self.fetch("-k", DIRECTORY), "the issuer answers")
        lab.wait_until(lambda: self._name("add-a", host="issuer.example", addresses=[ADDRESS]), "names can be given")
        self.roots = os.path.join(self.folder, "roots.pem")
        with open(self.roots, "wb") as file:
            file.write(self.fetch("-k", f"https://{ADDRESS}:15000/roots/0") or b"")

    def _start(self, command: list[str], settings: dict[str, str]) -> subprocess.Popen:
        with open(self.log_path, "ab") as log:
            inside = ["nsenter", f"--net=/run/netns/{self.lab.client}", "--"]
            environment = {**os.environ, **settings}
            return subprocess.Popen(
                [*inside, *command], stdout=log, stderr=log, env=environment, start_new_session=True
            )

    def fetch(self, *arguments: str) -> bytes | None:
        """What curl gets at the client's place; None if it fails."""
        inside = ["nsenter", f"--net=/run/netns/{self.lab.client}", "--"]
        done = subprocess.run(
            [*inside, "curl", "-sS", "--fail", "--max-time", "10", *arguments], capture_output=True, check=False
        )
        return done.stdout if done.returncode == 0 else None

    def lead(self, name: str, address: str) -> None:
        """Has a name lead to an address, for the issuer."""
        assert self._name("clear-a", host=name) and self._name("add-a", host=name, addresses=[address])

    def _name(self, command: str, **entry: object) -> bool:
        return self.fetch("-d", json.dumps(entry), f"http://127.0.0.1:8055/{command}") is not None

    def stop(self) -> None:
        """Ends it: nodes that ask get no answer."""
        self.process.kill()
        self.process.wait()

    def log(self) -> str:
        """All that it has said."""
        with open(self.log_path, encoding="utf-8", errors="replace") as file:
            return file.read()

    def certificate(self, address: str, name: str) -> str | None:
        """The serial number of the certificate that a node shows for a name; None if browsers don't accept it."""
        where = ("--resolve", f"{name}:443:{address}", f"https://{name}/.bramble/health")
        if self.fetch("--cacert", self.roots, *where) is None:
            return None
        shown = subprocess.run(
            ["nsenter", f"--net=/run/netns/{self.lab.client}", "--", "openssl", "s_client"]
            + ["-connect", f"{address}:443", "-servername", name],
            input=b"",
            capture_output=True,
            check=False,
            timeout=20,
        )
        read = ["openssl", "x509", "-noout", "-serial"]
        return subprocess.run(read, input=shown.stdout, capture_output=True, check=True).stdout.decode().strip()
