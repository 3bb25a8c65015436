"""What the manual has people paste on their Pis, pasted."""

import os
import sys
from pathlib import Path

import pytest
from computer import Computer
from machine import Machine
from manual_steps import has, make_user, page, write
from node import PROJECT

sys.path.append(os.path.join(PROJECT, "Tests", "Manual"))

from blocks import block  # noqa: E402


@pytest.mark.parametrize("heading", ["On Pis with the card image", "On Pis with the package"])
def test_a_site_is_published_and_taken_back(computer: Computer, heading: str) -> None:
    machine, site = computer.machine, computer.folder / "public"
    if "package" in heading:
        make_user(computer, "pi")
    commands, = page("publish-a-site.md").commands(heading)
    undo, = page("undo-a-release.md").commands("With commands")
    write(site / "gone.html", "Soon gone")
    write(site / "1.0" / "index.html", "Version 1")
    (site / "latest").symlink_to("1.0")
    write(computer.folder / "private", "Nobody else's business")
    (site / "private").symlink_to(computer.folder / "private")
    # It is live when the command says so.
    assert "live" in computer.paste(commands)
    assert has(machine, "/", b"The first") and has(machine, "/latest/", b"Version 1")
    assert machine.lab.http("/private", address=machine.address).status == 404
    (site / "gone.html").unlink()
    write(site / "index.html", "The second")
    computer.paste(commands)
    assert has(machine, "/", b"The second")
    assert machine.lab.http("/gone.html", address=machine.address).status == 404
    listed = machine.run("sh", "-ec", undo, check=True).stdout
    assert listed.index("2 (") < listed.index("1 (")
    assert has(machine, "/", b"The first") and has(machine, "/gone.html", b"Soon gone")


def test_who_is_not_in_the_group_can_not_publish(computer: Computer) -> None:
    computer.machine.run("useradd", "--create-home", "--shell", "/bin/bash", "pi", check=True)
    computer.let_in("pi", "/home/pi")
    commands, = page("publish-a-site.md").commands("On Pis with the package")
    refused = computer.try_to(commands)
    assert refused.returncode != 0 and "group" in refused.stderr, refused.stdout + refused.stderr
    assert not has(computer.machine, "/", b"The first")


def test_a_site_is_copied_into_the_folder_with_rsync(computer: Computer) -> None:
    machine, site = computer.machine, computer.folder / "public"
    copy = "rsync --archive --delete public/ root@oak.local:/var/lib/bramble/site/"
    reload = "ssh root@oak.local sudo systemctl reload bramble"
    computer.paste(copy)
    assert not has(machine, "/", b"The first"), "nothing changes for visitors before the reload"
    computer.paste(reload)
    machine.lab.wait_until(lambda: has(machine, "/", b"The first"), "the first site is served")
    write(site / "index.html", "The second")
    computer.paste(f"{copy} && {reload}")
    machine.lab.wait_until(lambda: has(machine, "/", b"The second"), "the second site is served")
    machine.run("bramble", "rollback", check=True)
    assert has(machine, "/", b"The first")


@pytest.mark.short
def test_a_hook_starts_and_stops_a_service(installed: Machine) -> None:
    rule = block("configuration.md", "polkit.addRule")
    hooks = block("configuration.md", "on_leader")
    Path(installed.path("/etc/polkit-1/rules.d/bramble.rules")).write_text(rule, encoding="utf-8")
    service = Path(installed.path("/etc/systemd/system/my-app.service"))
    service.write_text("[Service]\nExecStart=sleep infinity\n", encoding="utf-8")
    with open(installed.path("/etc/bramble/bramble.toml"), "a", encoding="utf-8") as file:
        file.write("\n" + hooks)
    installed.systemctl("daemon-reload")
    installed.systemctl("restart", "bramble")

    def is_active() -> bool:
        return installed.run("systemctl", "is-active", "my-app").stdout.strip() == "active"

    installed.lab.wait_until(is_active, "the leader has the service")
    installed.run("bramble", "drain", "--yes", check=True)
    installed.lab.wait_until(lambda: not is_active(), "it has no more")
