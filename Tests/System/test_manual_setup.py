"""The manual's commands that install Bramble, load its settings and manage its keys."""

import re
import tomllib

import pytest
from machine import Machine
from node import Node
from reader import Reader, add_build, block, on_image

pytestmark = pytest.mark.short


def fingerprint(machine: Machine) -> str:
    """The fingerprint of the cluster key that the running node uses."""
    return machine.lab.wait_until(lambda: machine.status().report["cluster"]["key_fingerprint"], "it has a key")


def key_in(text: str) -> str:
    return tomllib.loads(text)["cluster"]["key"]


def test_the_package_is_installed_checked_and_configured_and_admits_a_node(plain, deb, tmp_path):
    reader, lab = Reader(plain, tmp_path), plain.lab
    del plain.configuration["lights"]
    plain.write_configuration()
    (tmp_path / ".build/arm64").mkdir(parents=True)
    (tmp_path / ".build/arm64/bramble_1_arm64.deb").symlink_to(deb)
    # The file is there already, so that the floating address needs no router.
    reader.paste(block("pis.md", "apt install"))
    lab.wait_formed()
    assert plain.systemctl("is-enabled", "bramble") == "enabled"
    assert f"{plain.name} is running" in reader.on_pi(block("pis.md", "sudo bramble check"))
    shown = reader.on_pi(block("troubleshooting.md", "sudo bramble status"))
    assert "leader" in shown and f"{plain.name} is running" in shown

    daemon = plain.daemon
    reader.add_settings('[site]\nfallback = "index.html"\n[https]\nenabled = false\n')
    browser = {"Accept": "text/html", "Sec-Fetch-Mode": "navigate", "Sec-Fetch-Dest": "document"}
    assert lab.http("/nowhere", headers=browser).status == 404
    reader.on_pi(block("configuration.md", "sudo systemctl reload bramble"))
    lab.wait_until(lambda: reader.sees("<title>", "/nowhere", browser), "the reload has set the fallback")
    lab.wait_until(lambda: not plain.run("ss", "-Hltn", "sport = 443").stdout, "the reload has turned HTTPS off")
    assert plain.daemon == daemon

    lab.node_type = Node
    new = lab.add_node({"cluster": {"key": None}})
    new.start()
    (asking,) = lab.wait_until(lambda: plain.status().report["pairing"]["asking"], "the new node asks")
    admit = block("add-a-pi.md", "bramble admit")
    # No node has the example's fingerprint. The reader is told the right one, and types that.
    status, refusal = reader.try_on_pi(admit)
    assert status == 1 and asking["fingerprint"] in refusal, refusal
    reader.on_pi(re.sub(r"\w{4}(-\w{4}){4}", asking["fingerprint"], admit))
    lab.wait_until(lambda: plain.status().alive == [plain.name, new.name], "it's a member")


def test_a_node_gets_a_key_forgets_it_and_gets_one_on_a_card(plain, deb, tmp_path):
    plain.install(deb)
    reader = Reader(plain, tmp_path)
    shipped = plain.run("cat", "/etc/bramble/bramble.toml", check=True).stdout

    def uses_key_of(path: str) -> bool:
        return fingerprint(plain) in plain.run("bramble", "key", "fingerprint", "--config", path, check=True).stdout

    reader.on_pi(block("keys.md", "--write /etc/bramble"))
    first = fingerprint(plain)
    assert uses_key_of("/etc/bramble/bramble.toml") and plain.status().signal != "pairing"

    reader.write_on_pi("/etc/bramble/bramble.toml", shipped)
    plain.systemctl("restart", "bramble")
    assert fingerprint(plain) == first, "it remembers its cluster"
    reader.on_pi(block("keys.md", "rm -f"))
    plain.lab.wait_until(lambda: plain.status().signal == "pairing", "it pairs again")
    assert fingerprint(plain) != first

    # As on a card: the settings are on a read-only partition that only root and the daemon can read.
    plain.run("sh", "-ec", "mkdir -p /boot/firmware; mount -t tmpfs -o mode=755 card /boot/firmware", check=True)
    reader.write_on_pi("/boot/firmware/bramble.toml", shipped)
    plain.run("sh", "-ec", "chgrp -R bramble /boot/firmware; chmod -R o= /boot/firmware", check=True)
    plain.run("mount", "-o", "remount,ro", "/boot/firmware", check=True)
    reader.on_pi(block("keys.md", "--write /boot/firmware"), user="root")
    assert uses_key_of("/boot/firmware/bramble.toml") and plain.status().signal != "pairing"
    assert plain.run("touch", "/boot/firmware/new").returncode != 0, "it's read-only again"

    add_build(reader)
    reader.paste(block("earlier-versions.md", "--key-file -"))
    assert key_in(on_image(reader, "bramble.toml")) == key_in(plain.run("cat", "/boot/firmware/bramble.toml").stdout)
