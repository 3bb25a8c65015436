"""Data folders that earlier versions have written open completely. harness/data_folder.py makes them."""

import json
import os
import tarfile

import pytest
from harness.cluster_settings import get, status_at
from harness.commands import shell
from harness.dashboard_access import role, sign_in
from harness.data_folder import FOLDER, HOST, NAME, command
from harness.uploads import curl
from lab import FLOATING


@pytest.mark.parametrize("name", sorted(os.listdir(FOLDER)))
@pytest.mark.promise(7)
def test_everything_is_still_there(single, name):
    node = single.nodes[0]
    with tarfile.open(f"{FOLDER}/{name}") as archive:
        archive.extractall(node.directory)
    with open(f"{node.directory}/known.json", encoding="utf-8") as file:
        known = json.load(file)
    node.configuration |= known["settings"]
    node.start()
    single.wait_formed()

    assert node.status().node_id == known["node"]
    assert single.http("/").body == b"current"
    single.wait_until(lambda: single.http("/", headers={"Host": HOST}).body == b"blog", "the host has its site")
    draft = {"Cookie": f"bramble-draft={known['draft']}"}
    single.wait_until(lambda: single.http("/", headers=draft).body == b"draft", "the draft opens")
    single.wait_until(lambda: single.http("/.bramble/authority").body.hex() == known["authority"], "the same authority")
    showing = f"openssl s_client -connect {FLOATING}:443 -servername {NAME} </dev/null | openssl x509 -noout -serial"
    single.wait_until(lambda: shell(single, showing).stdout.strip() == known["serial"], "the same certificate")
    certificate = command(node, "certificate")
    assert certificate["names"] == [NAME]
    assert [NAME, *(entry["name"] for entry in certificate["failed_names"])] == known["settings"]["https"]["names"]

    def dismissed() -> list[str]:
        return [each["code"] for each in node.status().report["conditions"] if each["dismissed"]]

    single.wait_until(lambda: dismissed() == known.get("dismissed", []), "the same advice is dismissed")

    if "change" in known:
        assert (status_at(node), status_at(node, login="ann:plum")) == (401, 404)
        assert get(node, "http.idle_timeout") == "32s"
        command(node, "config", "undo", known["change"])
        assert get(node, "http.idle_timeout") == "31s"

    if "passwords" in known:
        assert [role(node, sign_in(node, password)) for password in known["passwords"].values()] == ["admin", "read"]
        assert [role(node, token) for token in known["scoped"].values()] == ["admin", "read", 403]

    numbers = [release.get("number") for release in command(node, "releases")]
    assert known["numbers"]["removed"] not in numbers
    command(node, "rollback", str(known["numbers"]["first"]))
    assert single.http("/").body == b"first"
    shell(single, "echo uploaded >index.html; tar cf site.tar index.html")
    assert curl(single, node, known["token"], "-T", "site.tar")[0] == 200
