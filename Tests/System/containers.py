"""Machines that run container images, and the registry that they pull from."""

import contextlib
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any, cast

import pytest
from lab import Lab, new_key
from machine import ROOT, Machine, Rack
from registry import Registry

WHOAMI = "docker.io/traefik/whoami:latest"
IMAGES = "/var/lib/bramble-containers/images"


class Site:
    """A cluster with the package, as its owner uses it. Commands run on the first machine."""

    def __init__(self, rack: Rack, registry: Registry, machines: list[Machine] | None = None) -> None:
        self.rack, self.registry = rack, registry
        self.machines = machines or cast(list[Machine], list(rack.nodes))
        self.first = self.machines[0]

    def bramble(self, *words: str) -> str:
        done = self.first.run("bramble", *words, check=True, timeout=400)
        return done.stdout + done.stderr

    def refusal(self, *words: str) -> str:
        done = self.first.run("bramble", *words, timeout=400)
        assert done.returncode == 1, done.stdout + done.stderr
        return done.stdout + done.stderr

    def define(self, key: str, **fields: object) -> None:
        """Sets an entry, such as app.shop. Apart from tables, JSON is TOML."""

        def text(value: object) -> str:
            if isinstance(value, dict):
                return "{ " + ", ".join(f"{name} = {text(item)}" for name, item in value.items()) + " }"
            return json.dumps(value)

        self.bramble("config", "set", key, text(fields))

    def add(self, name: str, **fields: object) -> None:
        self.define(f"app.{name}", path=f"/{name}", strip=True, **fields)

    def folder(self, name: str, files: dict[str, str]) -> str:
        for path, text in files.items():
            file = Path(self.first.path(f"/root/{name}/{path}"))
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text, encoding="utf-8")
        return f"/root/{name}"

    def image(self, name: str) -> dict[str, Any]:
        return next((image for image in self.first.status().report.get("images", []) if image["app"] == name), {})

    def wait_for_problem(self, name: str, words: str) -> str:
        self.rack.wait_until(lambda: words in self.image(name).get("problem", ""), f"{name} reports: {words}", 120)
        return self.image(name)["problem"]

    def wait_for_condition(self, code: str, words: str) -> None:
        def is_raised() -> bool:
            return any(
                item["code"] == code and words in item["details"]
                for item in self.first.status().report.get("conditions", [])
            )

        self.rack.wait_until(is_raised, f"there is the condition {code}: {words}", 120)

    def wait_live(self, name: str, machines: list[Machine] | None = None) -> None:
        """Waits until the current release has the image of the settings, and answers on these machines."""
        machines = machines or self.machines

        def is_live() -> bool:
            report = machines[0].status().report
            app: dict[str, Any] = next((app for app in report.get("apps", []) if app["name"] == name), {})
            up = {
                copy["name"]
                for copy in app.get("copies", [])
                if copy["state"] == "up" and copy.get("release", "") == app.get("release")
            }
            is_ready = any(image["app"] == name and image["state"] == "ready" for image in report.get("images", []))
            return is_ready and up >= {machine.name for machine in machines}

        self.rack.wait_until(is_live, f"{name} is live", 300)

    def get(self, path: str, machine: Machine | None = None) -> str:
        answer = self.rack.http(path, address=(machine or self.first).address)
        assert answer.status == 200, answer
        return answer.body.decode()

    def inside(self, name: str, command: str, machine: Machine | None = None) -> str:
        """Runs a shell command in the container of an app whose image is whoami."""
        answer = self.rack.http(
            f"/{name}/cgi-bin/run",
            address=(machine or self.first).address,
            method="POST",
            body=command.encode(),
            timeout=30,
        )
        assert answer.status == 200, answer
        return answer.body.decode().strip()

    def packed(self, machine: Machine) -> list[str]:
        return machine.run("ls", IMAGES).stdout.split()


def install(machine: Machine, registry: Registry, deb: str) -> None:
    machine.allow_containers()
    registry.trust(machine)
    machine.write_configuration()
    machine.install(deb)


def add_home(lab: Lab, registry: Registry, deb: str) -> Machine:
    """Starts a machine that is a cluster of its own."""
    machine = cast(Machine, lab.add_node({"cluster": {"key": new_key()}, "floating": {"addresses": []}}))
    machine.boot()
    install(machine, registry, deb)
    lab.wait_until(machine.status, "the new home runs")
    return machine


@contextlib.contextmanager
def site_of(count: int, deb: str) -> Iterator[Site]:
    if Path(ROOT, "etc/debian_version").read_text().startswith("12."):
        pytest.skip("container images need Debian 13")
    rack = Rack(count)
    with rack, Registry(rack) as registry:
        site = Site(rack, registry)
        rack.boot()
        for machine in site.machines:
            install(machine, registry, deb)
        rack.wait_formed()
        try:
            yield site
        finally:
            units = ("--unit=bramble-app*", "--unit=bramble-p*", "--unit=bramble-image*")
            # pytest shows it after a failure.
            for machine in site.machines:
                print(machine.run("journalctl", "--output=cat", "--lines=60", *units).stdout)
