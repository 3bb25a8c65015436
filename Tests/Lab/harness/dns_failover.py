"""What the tests of dynamic DNS and DNS failover share."""

import functools
import json
import re

from harness.dns_providers import FakeProvider
from harness.internet import Internet
from harness.internet_homes import BaseHome, Home

NAME = "example.org"
NAMES = [NAME, "www.example.org"]
# Against a slow machine. Failover takes under 30 s.
PATIENCE = 180


def at_knot(internet: Internet, **more: object) -> dict:
    """`[dns]` for the lab's name server."""
    dns = internet.dns
    credentials = {"provider": "rfc2136", "server": dns.address, "key_id": dns.key_name, "secret": dns.secret}
    return credentials | {"names": NAMES, "ttl": "1s", "fail_back": "10s"} | more


def at_fake(fake: FakeProvider, **more: object) -> dict:
    """`[dns]` for a provider's stand-in."""
    *key_id, secret = fake.credentials.values()
    credentials = {"provider": fake.kind, "server": fake.url, "key_id": "".join(key_id), "secret": secret}
    return credentials | {"names": NAMES, "fail_back": "10s"} | more


def settings(dns: dict | None = None) -> dict:
    """A node's configuration, with a public address that is looked up often."""
    return {"internet": {"check_interval": "2s", "echo_servers": []}} | ({"dns": dns} if dns else {})


def report(home: BaseHome) -> dict:
    """What `bramble dns --json` prints, taken from the status."""
    return home.running[0].status().report.get("dns") or {"names": [], "homes": [], "warnings": []}


def warns(home: BaseHome, words: str) -> bool:
    """Whether `bramble status` has such a warning."""
    return any(words in warning for warning in home.running[0].status().report["warnings"])


def owner_record(internet: Internet, name: str = NAME) -> dict[str, str]:
    """The fields of a name's owner record."""
    texts = [text for text in internet.dns.records(f"_bramble.{name}", "TXT") if text.startswith("bramble=")]
    return dict(re.findall(r"(\w+)=(\S+)", " ".join(texts)))


def points_to(internet: Internet, home: BaseHome, names: list[str] = NAMES) -> bool:
    """Whether the name server has the home's address, and no other, for these names."""
    return all(internet.dns.records(name) == [home.public_address] for name in names)


def wait_points_to(internet: Internet, home: BaseHome, names: list[str] = NAMES) -> None:
    """Waits until `points_to` is true."""
    internet.wait_until(lambda: points_to(internet, home, names), f"the names point to {home.name}", PATIENCE)


def wait_standby(owner: BaseHome, standby: BaseHome) -> None:
    """Waits until both homes know that one may take the names over."""

    def knows(home: BaseHome) -> bool:
        return [name["standby"] for name in report(home)["names"][:1]] == [[standby.name]]

    for home in (owner, standby):
        owner.internet.wait_until(
            functools.partial(knows, home),
            f"{home.name} knows that {standby.name} is a standby",
            PATIENCE,
        )


def two_homes(internet: Internet, dns: dict, nodes: int = 1, cgnat: bool = False) -> tuple[Home, Home]:
    """Starts a home with these settings, and links a second one, which gets them over the link."""
    internet.start_stun()
    home = internet.add_home("home", nodes, settings(dns))
    parents = internet.add_home("parents", nodes, settings(), cgnat=cgnat)
    internet.start()
    wait_points_to(internet, home, dns["names"])
    internet.link(home, parents, address=dns["names"][0])
    if not cgnat:
        wait_standby(home, parents)
    return home, parents


def set_all(home: BaseHome, values: dict) -> None:
    """Sets keys of `[dns]` one by one."""
    for key, value in values.items():
        if isinstance(value, dict):
            text = "{ " + ", ".join(f"{name} = {json.dumps(each)}" for name, each in value.items()) + " }"
        else:
            text = json.dumps(value)
        home.bramble("config", "set", f"dns.{key}", text)
