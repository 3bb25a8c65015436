"""What systemd gives each app: its own user, a state directory that allows programs, and room for temporary files."""

import json
import os
from pathlib import Path

import pytest
from node import PROJECT
from repack import repacked
from shell_app import App, start

pytestmark = pytest.mark.short

SIZE = "stat --file-system --format='%b*%S'"
OVERLAY = Path(PROJECT, "overlays/rootfs")


def assert_isolated(one: App, other: App) -> None:
    """Fails if one app can signal the other or read its files."""
    process = other.process
    state = other.run("echo $STATE_DIRECTORY")
    assert other.run(f"echo secret | tee {state}/file /tmp/file /var/tmp/file") == "secret"
    assert "not permitted" in one.run(f"kill -0 {process}")
    for root in ("", f"/proc/{process}/root"):
        for folder in (state, f"/var/lib/private/bramble-app/{other.name}", "/tmp", "/var/tmp"):
            assert one.run(f"grep -c secret {root}{folder}/file").startswith("grep: ")
    assert "PORT" not in one.run(f"cat /proc/{process}/environ /run/bramble-apps/{other.name}.env")


def test_an_app_can_neither_signal_another_nor_read_its_files(installed):
    # The longest name that fits into a user name, the shortest that doesn't, and two of the longest there are.
    apps = start(installed, "a" * 19, "a" * 20, "a" * 31 + "1", "a" * 31 + "2")
    assert len({int(app.run("id -u")) for app in apps}) == len(apps)
    assert_isolated(apps[0], apps[1])
    assert_isolated(apps[2], apps[3])


def test_env_arrives_exactly_and_nobody_else_can_read_it(installed):
    shop, other = start(installed, "shop", "other")
    value = " hunter2 \"a\" 'b' $HOME ${PORT} %i `id` \\n\\\nMEMORY=1\nPORT=1\r\t#é\\"
    before = other.process
    installed.run("bramble", "config", "set", "app.shop.env.SECRET", json.dumps(value), check=True)
    dump = "perl -e 'print unpack(q(H*), $ENV{SECRET})'"
    installed.lab.wait_until(lambda: shop.run(dump) == value.encode().hex(), "the app has the value")
    assert shop.run("echo $PORT") == "8000" and other.process == before
    assert installed.systemctl("show", "--value", "--property=MemoryMax", "bramble-app@shop") != "1"
    assert installed.run("bramble", "config", "set", "app.shop.env.PORT", "1").returncode == 1

    files = f"/var/lib/bramble /run/bramble-apps /run/systemd/system /proc/{shop.process}/environ"
    search = f"grep -rlas -D skip hunter2 {files}"
    assert "/run/bramble-apps/shop.env" in installed.run("sh", "-c", search).stdout
    member = ("setpriv", "--reuid=nobody", "--regid=bramble", "--clear-groups")
    assert installed.run(*member, "sh", "-c", search).stdout == "" == other.run(search)
    shown = "systemctl show bramble-app@shop; journalctl; bramble config show; bramble config history"
    assert "hunter2" not in installed.run("sh", "-c", shown).stdout


def test_an_app_on_a_card_has_room_on_the_data_partition_and_runs_what_it_stores(installed):
    prepare = "mount --mkdir -t tmpfs -o size=77M data /data; mkdir -m 1777 /data/tmp; touch /data/tmp/old"
    installed.run("sh", "-ec", prepare, check=True)
    installed.run("sh", "-c", (OVERLAY / "usr/lib/bramble/mount-tmp").read_text(encoding="utf-8"), check=True)
    assert os.listdir(installed.path("/var/tmp")) == []
    (app,) = start(installed, "shop")
    assert app.run(f"{SIZE} $(mktemp)") == installed.run("sh", "-c", f"{SIZE} /data").stdout.strip()
    load = "perl -MDynaLoader -e 'print DynaLoader::dl_load_file(shift) ? q(loaded) : DynaLoader::dl_error()'"
    for folder in ("$STATE_DIRECTORY", "$HOME", "/tmp", "/var/tmp"):
        assert app.run(f"cp /usr/bin/echo {folder} && {folder}/echo ran") == "ran"
        assert app.run(f"cp /usr/lib/*/libz.so.1 {folder}/module.so && {load} {folder}/module.so") == "loaded"


def test_an_update_separates_apps_that_shared_a_user_and_keeps_their_state(installed, deb, tmp_path):
    # As earlier versions ran them.
    installed.run("sed", "-i", '/^ *set_user "/d; s/\\[ -f .*10-user.conf" ] ||/true ||/', "/usr/lib/bramble/run-apps")
    apps = start(installed, "shop", "a" * 32)
    assert len({app.run("id -u") for app in apps}) == 1
    for app in apps:
        app.run("cd $STATE_DIRECTORY; umask 077; mkdir data; echo old >data/kept")
    version = installed.run("dpkg-query", "-W", "-f", "${Version}", "bramble").stdout
    installed.install(repacked(deb, version + "+next", str(tmp_path)))
    installed.lab.wait_until(lambda: len({app.run("id -u") for app in apps} - {""}) == 2, "each has a user")
    for app in apps:
        assert app.run("echo $STATE_DIRECTORY") == f"/var/lib/bramble-app/{app.name}"
        assert app.run("cd $STATE_DIRECTORY; echo new >>data/kept; cat data/kept") == "old\nnew"
    assert_isolated(*apps)
