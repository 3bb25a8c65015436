"""The storage helper: apps' state folders, USB sticks and folders for backups. Tests/System has its unit."""

import io
import os
import pathlib
import stat
import subprocess
import tarfile

import pytest
from harness.storage_helper import Stick, StorageHelper

NAME = "bramble-0a1b2c3d-000001-2027-01-05-9f3e.tar.age"


@pytest.fixture
def helper(single):
    with StorageHelper(single.nodes[0]) as made:
        yield made


def archive(*entries: tuple[str, dict]) -> bytes:
    """A tar whose entries have these names and attributes. Each file contains its name."""
    result = io.BytesIO()
    with tarfile.open(fileobj=result, mode="w") as tar:
        for name, attributes in entries:
            entry = tarfile.TarInfo(name)
            for key, value in attributes.items():
                setattr(entry, key, value)
            entry.size = len(name) if entry.isfile() else 0
            tar.addfile(entry, io.BytesIO(name.encode()))
    return result.getvalue()


@pytest.mark.short
def test_an_apps_state_is_copied_to_an_app_that_has_never_run(helper, tmp_path):
    assert helper.ask("state-sizes") == ("ok", b"")
    assert helper.ask("state-read shop")[0].startswith("missing ")
    assert int(helper.ask("state-free")[1]) > 0
    state = pathlib.Path(helper.state_of("shop"))
    (state / "a folder").mkdir(parents=True)
    data = os.urandom(3 << 20)
    (state / "a folder/größe\n.db").write_bytes(data)
    (state / "program").write_text("x")
    (state / "program").chmod(0o6751)
    os.link(state / "program", state / "same")
    (tmp_path / "secret").write_text("not the app's")
    (state / "link").symlink_to(tmp_path)
    os.mkfifo(state / "pipe")
    app, size = helper.ask("state-sizes")[1].split()
    assert app == b"shop" and len(data) <= int(size) < len(data) + 100_000

    status, tar = helper.ask("state-read shop")
    assert status == "ok" and b"not the app's" not in tar
    assert helper.ask("state-stage copy", tar)[0] == "ok"
    copy = pathlib.Path(helper.state_of("copy"))
    assert not copy.exists()
    assert helper.ask("state-commit copy")[0] == "ok"
    assert sorted(os.listdir(copy)) == ["a folder", "link", "program", "same"]
    assert (copy / "a folder/größe\n.db").read_bytes() == data and os.readlink(copy / "link") == str(tmp_path)
    assert stat.S_IMODE((copy / "program").stat().st_mode) == 0o751 and (copy / "same").samefile(copy / "program")
    assert {path.lstat().st_uid for path in [copy, *copy.iterdir()]} == {65534}
    assert helper.systemctl_calls() == []
    assert helper.ask("state-commit copy")[0].startswith("missing ")


def test_a_running_app_is_stopped_only_for_the_exchange_and_bad_archives_change_nothing(helper, tmp_path):
    state = pathlib.Path(helper.state_of("shop"))
    state.mkdir(parents=True)
    (state / "old").touch()
    pathlib.Path(helper.root, "run/bramble-apps/shop.env").touch()
    good = archive(("new", {}))
    bad = {
        "cut off": good[:514],
        "no tar": b"x" * 20_000,
        "a device": archive(("null", {"type": tarfile.CHRTYPE, "devmajor": 1, "devminor": 3})),
        "outside": archive(("../../shop/planted", {})),
        "through a link": archive(("up", {"type": tarfile.SYMTYPE, "linkname": "../../shop"}), ("up/planted", {})),
    }
    for what, tar in bad.items():
        assert helper.ask("state-stage shop", tar)[0].startswith("failed can't unpack"), what
        assert helper.ask("state-commit shop")[0].startswith("missing "), what
    for line in ("state-read ../shop", "state-stage .staging", "state-commit *", "state-read", "format"):
        assert helper.ask(line)[0].startswith("failed "), line
    assert [helper.ask("state-stage shop", good)[0], helper.ask("state-discard shop")[0]] == ["ok", "ok"]
    assert os.listdir(state) == ["old"] and helper.systemctl_calls() == []

    assert [helper.ask("state-stage shop", good)[0], helper.ask("state-commit shop")[0]] == ["ok", "ok"]
    assert os.listdir(state) == ["new"] and os.listdir(state.parent / ".staging") == []
    assert helper.systemctl_calls() == ["stop bramble-app@shop.service", "restart --no-block bramble-app@shop.service"]


def test_state_that_does_not_fit_leaves_nothing_behind(helper, tmp_path):
    with Stick(f"{tmp_path}/card", megabytes=4) as card, card.mounted(f"{helper.root}/var/lib/private"):
        (tmp_path / "large").write_bytes(os.urandom(8 << 20))
        tar = subprocess.run(["tar", "c", "-C", tmp_path, "large"], capture_output=True, check=True).stdout
        assert helper.ask("state-stage shop", tar)[0] == "full there is no room left to unpack the state of shop"
        assert os.listdir(helper.state_of(".staging")) == []


@pytest.mark.parametrize("kind", ["ext4", "vfat", "exfat"])
def test_a_stick_gets_a_file_under_a_temporary_name_and_is_unmounted_again(helper, tmp_path, kind):
    if f"\t{kind}\n" not in pathlib.Path("/proc/filesystems").read_text():
        pytest.skip(f"this kernel has not loaded {kind}")
    assert helper.ask("list - stick")[0] == "missing there is no USB stick"
    with Stick(f"{tmp_path}/stick", kind) as stick:
        with stick.on_a_pc() as folder:
            for name in ("holiday.jpg", "bramble-by-hand.tar.age"):
                pathlib.Path(folder, name).write_text("mine")
        helper.plug(stick)
        data = os.urandom(5 << 20)
        assert helper.ask(f"write {NAME} stick", data)[0] == "ok"
        assert helper.ask(f"read {NAME}.partial stick") == ("ok", data)
        assert helper.ask(f"read {NAME} stick")[0].startswith("missing ")
        assert helper.ask(f"commit {NAME} stick")[0] == "ok"
        lines = helper.ask("list - stick")[1].decode().splitlines()
        assert lines[:2] == [f"{NAME} {len(data)}", "bramble-by-hand.tar.age 4"] and lines[2].startswith("free ")

        assert helper.ask(f"write {NAME} stick", bytes(40 << 20))[0].startswith("full ")
        for line in ("read holiday.jpg", "delete holiday.jpg", "delete bramble-by-hand.tar.age", f"write ../{NAME}"):
            assert helper.ask(f"{line} stick")[0] == "failed that is no name of a backup"
        assert stick.names() == [NAME, "bramble-by-hand.tar.age", "holiday.jpg"]
        assert helper.ask(f"delete {NAME} stick")[0] == "ok"
        assert stick.names() == ["bramble-by-hand.tar.age", "holiday.jpg"]
        os.close(os.open(stick.device, os.O_RDONLY | os.O_EXCL))


def test_only_one_unused_stick_with_a_file_system_is_taken(helper, tmp_path):
    def status() -> str:
        return helper.ask("list - stick")[0]

    with Stick(f"{tmp_path}/a", kind="") as blank, Stick(f"{tmp_path}/b", label="bramble-data") as card:
        helper.plug(blank)
        helper.plug(card)
        assert helper.ask(f"write {NAME} stick")[0] == "missing there is no USB stick with FAT32, exFAT or ext4 on it"
        assert not pathlib.Path(blank.path).read_bytes().strip(b"\0")
        helper.unplug(blank)
        helper.unplug(card)
    with Stick(f"{tmp_path}/a") as one, Stick(f"{tmp_path}/b") as other:
        helper.plug(one)
        with one.on_a_pc():
            assert "only a disk that is mounted" in status()
        helper.plug(other)
        assert "several USB sticks" in status()
        subprocess.run(["e2label", other.device, "bramble"], check=True)
        assert helper.ask(f"write {NAME} stick")[0] == "ok"
        assert (one.names(), other.names()) == ([], [f"{NAME}.partial"])


def test_the_largest_partition_is_taken_unless_any_is_mounted(helper, tmp_path):
    with Stick(f"{tmp_path}/stick") as stick:
        # The signature of the earlier file system stays. Not every kernel reads partition tables.
        for number, start, sectors in ((1, 2048, 8192), (2, 10240, 40960)):
            subprocess.run(["addpart", stick.device, str(number), str(start), str(sectors)], check=True)
            subprocess.run(["mkfs.ext4", "-qF", f"{stick.device}p{number}"], check=True)
        helper.plug(stick)
        assert helper.ask(f"write {NAME} stick", bytes(8 << 20))[0] == "ok"
        with stick.on_a_pc(partition="p1"):
            assert "only a disk that is mounted" in helper.ask("list - stick")[0]
        with stick.on_a_pc(partition="p2") as folder:
            assert f"{NAME}.partial" in os.listdir(folder)


def test_a_folder_must_exist_be_mounted_and_be_no_system_folder(helper, tmp_path):
    def status(folder: str) -> str:
        return helper.ask(f"write {NAME} {folder}", b"data")[0]

    assert status("/srv/backups") == "missing there is no folder /srv/backups"
    for folder in ("/etc", "/home/pi/.config"):
        helper.make_folder(folder)
        assert status(folder).startswith("failed the folder must be in ")
    os.symlink("../etc", helper.make_folder("/srv") + "/link")
    assert status("/srv/link").startswith("failed ") and status("/srv/../etc").startswith("failed ")

    pathlib.Path(helper.root, "etc/fstab").write_text("/dev/a / ext4 rw\nnas:/share /srv/my\\040nas nfs nofail\n")
    with Stick(f"{tmp_path}/disk") as disk:
        for folder in ("/mnt/nas", "/srv/my nas"):
            mount_point = helper.make_folder(folder)
            assert status(folder) == f"missing nothing is mounted at {folder}" and os.listdir(mount_point) == []
            with disk.mounted(mount_point):
                assert status(folder) == "ok"

    folder = pathlib.Path(helper.make_folder("/srv/backups"))
    (tmp_path / "other").write_text("untouched")
    for name in (NAME, f"{NAME}.partial"):
        (folder / name).symlink_to(tmp_path / "other")
    assert helper.ask(f"read {NAME} /srv/backups")[0].startswith("missing ")
    assert status("/srv/backups") == "ok" and (tmp_path / "other").read_text() == "untouched"
