"""Raspberry Pi Imager's settings: the step at boot with the real program, and what the daemons do with its result."""

import re
import tomllib
from pathlib import Path

import pytest
from cluster.imager import NAME, PASSWORD, WIFI_KEY, WIFI_PASSPHRASE, Card, written_by
from harness.cluster_settings import admit, get, warnings
from harness.commands import ask
from harness.dashboard import set_password
from harness.dashboard_access import new_cluster, power_on, try_password
from harness.first_password import wait_verdict
from harness.pairing import close, one_cluster
from lab import Lab
from node import Node, toml

REPORT, WIFI = "boot/imager-report.txt", "data/imager/wpa_supplicant.conf"


def floating(card: Card) -> dict:
    return tomllib.loads(card.files()["boot/bramble.toml"])["floating"]


def start_with(node: Node, files: dict[str, str]) -> None:
    """Boots a node from a new card that has these files."""
    node.data_path = node.configuration["node"]["data"] = f"{node.directory}/card/data/bramble"
    card = Card(node.directory, files | {"bramble.toml": toml(node.configuration)})
    assert card.start() == ""
    node.configuration = tomllib.loads(card.files()["boot/bramble.toml"])
    power_on(node)


@pytest.mark.parametrize("version", ["1.9", "2.0.11"])
@pytest.mark.short
def test_the_settings_are_taken_and_no_secret_stays_on_the_boot_partition(tmp_path: Path, version: str) -> None:
    written = written_by(version)
    card = Card(tmp_path, written)
    assert card.start() == ""
    files = card.files()
    assert sorted(path.name for path in card.boot.iterdir()) == [
        "authorized_keys", "bramble.toml", "cmdline.txt", "imager-report.txt", "time-zone.env"]
    assert floating(card) == {"mdns": NAME}
    assert files["boot/authorized_keys"].endswith(" bea@laptop\n")
    assert "\nTZ=WET0WEST," in files["boot/time-zone.env"]
    assert f'\ncountry=PT\nnetwork={{\n\tssid="Home"\n\tscan_ssid=1\n\tpsk={WIFI_KEY}\n}}\n' in files[WIFI]
    mode, password_hash = files["data/bramble/card-password"].split()
    assert mode == "fill" and password_hash in written["user-data"]
    assert {name for name, text in files.items() if WIFI_KEY in text or password_hash in text} == {
        WIFI, "data/bramble/card-password"}
    assert all((card.directory / name).stat().st_mode & 0o077 == 0 for name in (WIFI, "data/bramble/card-password"))
    assert "Ignored from Raspberry Pi Imager: keyboard, the user name" in files[REPORT]

    assert card.start() == "" and card.calls == 0 and card.files() == files


@pytest.mark.updates
def test_a_power_cut_at_any_step_changes_nothing_about_the_result(tmp_path: Path) -> None:
    whole = Card(tmp_path / "whole", written_by("2.0.11"))
    whole.start()
    assert whole.calls > 20
    for cut in range(1, whole.calls + 1):
        card = Card(tmp_path / str(cut), written_by("2.0.11"))
        card.start(cut=cut)
        assert card.start() == ""
        assert card.files() == whole.files(), f"cut at call {cut}"


@pytest.mark.parametrize("broken", ["mount", "shred"])
def test_an_unwritable_boot_partition_still_gives_wifi_and_the_owner_is_told(tmp_path: Path, broken: str) -> None:
    card = Card(tmp_path, written_by("2.0.11"))
    assert "still has the passwords" in card.start(broken=broken)
    assert WIFI_KEY in card.files()[WIFI]
    assert card.start() == "" and "boot/user-data" not in card.files()


def test_a_file_with_a_mistake_stays_until_it_is_corrected_and_the_other_is_used(tmp_path: Path) -> None:
    written = written_by("2.0.11")
    card = Card(tmp_path, written | {"network-config": written["network-config"].replace(WIFI_KEY, "short")})
    notice = card.start()
    assert "network-config" in notice and "8 to 63" in notice and notice in card.files()[REPORT]
    assert floating(card) == {"mdns": NAME} and WIFI not in card.files()
    assert card.start() == notice

    # As Notepad saves "Unicode".
    corrected = written["network-config"].replace(WIFI_KEY, WIFI_PASSPHRASE).replace("\n", "\r\n")
    (card.boot / "network-config").write_bytes(corrected.encode("utf-16"))
    assert card.start() == "" and f"psk={WIFI_KEY}" in card.files()[WIFI]
    (card.boot / "network-config").write_text(written_by("2.0.11-open")["network-config"], encoding="utf-8-sig")
    assert card.start() == "" and f"ssid={'Praça'.encode().hex()}\n\tscan_ssid=1\n\tkey_mgmt=NONE" in card.files()[WIFI]


def test_what_the_card_already_has_is_kept(tmp_path: Path) -> None:
    written = written_by("2.0.11")
    key = re.findall(r'"(ssh-ed25519 \S+)', written["user-data"])[0]
    own = {"wpa_supplicant.conf": "mine\n", "time-zone.env": "TZ=UTC0\n", "authorized_keys": f'from="10.0.0.1" {key}\n',
           "bramble.toml": '[floating]\nmdns = "shed"\n'}
    card = Card(tmp_path, written | own)
    assert card.start() == ""
    files = card.files()
    assert {name: files[f"boot/{name}"] for name in own} == own and WIFI not in files
    assert files[REPORT].count(", because ") == 3


def test_values_that_cannot_be_used_are_reported_and_a_used_card_keeps_its_name(tmp_path: Path) -> None:
    user = f"{{passwd: $y$jzz$salt${'A' * 43}, ssh_authorized_keys: [ssh-rsa AAAA]}}"
    card = Card(tmp_path, {"user-data": f"hostname: shed\ntimezone: ../../../etc/passwd\nuser: {user}"})
    (card.data / "bramble/identity").touch()
    assert card.start() == ""
    assert floating(card) == {}
    assert sorted(card.files()) == ["boot/bramble.toml", REPORT, "data/bramble/card-report", "data/bramble/identity"]
    for words in ("has been in use", "is unknown", "too slow to check", "SSH keys that aren't complete"):
        assert words in card.files()[REPORT]


def test_cards_with_the_same_settings_become_one_cluster_with_that_name_and_password() -> None:
    with new_cluster(2) as lab:
        for node in lab.nodes:
            start_with(node, written_by("2.0.11"))
        lab.wait_until(lambda: one_cluster(lab, *lab.nodes), "they have paired")
        for node in lab.nodes:
            wait_verdict(node, "has password")
            assert try_password(node, PASSWORD) == 200
            lab.wait_until(lambda node=node: node.status().report["mdns"]["name"] == f"{NAME}.local", "it has the name")
            assert "Imager" not in warnings(node)
        first = lab.nodes[0]
        assert try_password(first, PASSWORD + "!") == 401
        assert first.stop() == 0
        first.start()
        lab.wait_until(lambda: one_cluster(lab, *lab.nodes), "it is back")
        assert " ".join(ask(first, "events").stdout.split()).count("Ignored from Raspberry Pi Imager: keyboard") == 2


@pytest.mark.dashboard
@pytest.mark.parametrize("user_data", [written_by("1.9")["user-data"], f"user: {{plain_text_passwd: {PASSWORD}}}"],
                         ids=["sha256crypt", "plain"])
def test_other_kinds_of_password_open_the_dashboard(user_data: str) -> None:
    with new_cluster(1) as lab:
        start_with(lab.nodes[0], {"user-data": user_data})
        wait_verdict(lab.nodes[0], "has password")
        assert [try_password(lab.nodes[0], each) for each in (PASSWORD, PASSWORD[:-1])] == [200, 401]


@pytest.mark.dashboard
def test_without_a_password_the_browser_can_still_choose_one() -> None:
    with new_cluster(1) as lab:
        start_with(lab.nodes[0], written_by("1.9") | {"user-data": f"hostname: {NAME}"})
        wait_verdict(lab.nodes[0], "open")
        assert get(lab.nodes[0], "floating.mdns") == NAME


@pytest.mark.dashboard
@pytest.mark.parametrize("has_key", [False, True], ids=["admitted", "with-key"])
def test_a_new_card_changes_neither_name_nor_password_of_a_cluster(has_key: bool) -> None:
    with Lab(2) if has_key else new_cluster(2) as lab:
        old, new = lab.nodes
        old.start()
        lab.wait_until(lambda: one_cluster(lab, old), "it runs")
        set_password(old, "the cluster's own")
        if not has_key:
            close(lab, old)
        start_with(new, written_by("2.0.8"))
        if not has_key:
            admit(lab, old, new)
        lab.wait_until(lambda: "keeps the admin password" in new.log(), "the card's password is set aside")
        for node in lab.nodes:
            assert [try_password(node, each) for each in ("the cluster's own", PASSWORD)] == [200, 401]
            assert get(node, "floating.mdns") == "bramble"
