"""Programs that were published for apps, run by systemd: each as a user of its own, who sees nothing of the node's."""

import pytest
from guestbook import SETTINGS, asked, publish
from machine import Machine
from node import toml


@pytest.mark.short
def test_a_program_runs_as_nobody_else(installed: Machine) -> None:
    installed.write_configuration(toml(installed.configuration) + SETTINGS)
    installed.systemctl("restart", "bramble.service")
    installed.lab.wait_until(lambda: installed.status().report.get("apps"), "it knows the app")
    assert publish(installed, "one") == (0, "guestbook is release " + release(installed) + " on 1 node\n")
    said = asked(installed)
    assert said["version"] == "one" and said["user"] > 1000 and said["starts"] == 1
    assert (said["secrets"], said["writes"]) == ("", 0)
    assert installed.systemctl("show", "--value", "--property=MemoryMax", "bramble-app@guestbook") == str(100 << 20)

    assert publish(installed, "two")[0] == 0
    assert (asked(installed)["version"], asked(installed)["starts"]) == ("two", 2), "its own data stays"
    status, text = publish(installed, "broken", "#!/bin/sh\necho 'It hurts.'\nexit 1\n")
    assert status == 1 and "-u bramble-app@guestbook" in text
    assert asked(installed)["version"] == "two"
    assert "It hurts." in installed.run("journalctl", "--output=cat", "-u", "bramble-app@guestbook").stdout

    # The node's end is not the app's.
    installed.systemctl("restart", "bramble.service")
    installed.lab.wait_until(lambda: installed.lab.http("/guestbook/", installed.address).status == 200, "it is routed")
    installed.lab.wait_until(lambda: asked(installed)["version"] == "two", "it goes on")
    starts = asked(installed)["starts"]
    installed.systemctl("stop", "bramble.service")
    assert installed.systemctl("is-active", "bramble-app@guestbook") == "active"
    installed.systemctl("start", "bramble.service")
    installed.lab.wait_until(lambda: installed.lab.http("/guestbook/", installed.address).status == 200, "it is routed")
    installed.lab.wait_until(lambda: asked(installed)["starts"] == starts, "it's the same one")

    assert installed.run("bramble", "app", "remove", "guestbook").returncode == 0
    installed.lab.wait_until(lambda: not runs(installed), "it ends")
    assert publish(installed, "three")[0] == 0 and runs(installed)
    installed.run("apt-get", "-q", "-y", "remove", "bramble", check=True)
    assert not runs(installed), "it ends with the package"


def runs(machine: Machine) -> bool:
    """Whether the program's unit is there and does something."""
    return machine.run("systemctl", "is-active", "bramble-app@guestbook").stdout.strip() not in ("inactive", "failed")


def release(machine: Machine) -> str:
    """The first digits of the release that the nodes are to run."""
    return machine.status().report["apps"][0]["release"]
