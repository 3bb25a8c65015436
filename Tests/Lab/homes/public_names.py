"""Orders certificates from the Pebble of the lab's Internet, and waits until a home serves them."""

from harness.commands import shell
from harness.internet_homes import BaseHome
from harness.internet_servers import Pebble
from node import Node

NAME = "www.example.org"


def https(*names: str) -> dict:
    """The settings that order these names from Pebble."""
    return {"https": {"names": list(names), "issuer": Pebble.directory}}


def serial(node: Node, name: str = NAME) -> str:
    """The serial number of the certificate that a node shows for a name; empty if a browser would refuse it."""
    command = f"openssl s_client -connect {node.address}:443 -servername {name} -verify_hostname {name}"
    command += f" -verify_return_error -CAfile {node.lab.internet.trusted} </dev/null"
    done = shell(node.lab, f'shown=$({command}) && echo "$shown" | openssl x509 -noout -serial')
    return done.stdout.strip()


def wait_valid(home: BaseHome, name: str = NAME, other_than: str = "", timeout: float = 180) -> str:
    """Waits until all running nodes show the same valid certificate, and returns its serial number."""

    def shown() -> str:
        serials = {serial(node, name) for node in home.running}
        return serials.pop() if len(serials) == 1 and other_than not in serials else ""

    return home.internet.wait_until(shown, f"{home.name} has a certificate for {name}", timeout)
