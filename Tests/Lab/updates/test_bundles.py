"""How a bundle enters the cluster, and gets from node to node."""

import json
import os
import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from backups.restoring import back_up
from harness.certificates import make_certificate
from harness.dashboard_access import PORT, call, scoped_token
from harness.issuer import ADDRESS as CLIENT
from harness.small_disks import start_on_small_disk
from node import Node
from updates.card import Card, bundle, cards
from updates.server import (
    as_file,
    digest,
    failure,
    release_server,
    start_update,
    stored,
    update_status,
    wait_cards,
    wait_stored,
)

MB = 1 << 20


@pytest.fixture(autouse=True)
def slow_installation(monkeypatch: pytest.MonkeyPatch) -> None:
    """No node restarts during these tests, unless they say so."""
    monkeypatch.setattr(Card, "install_time", 3600)


@pytest.fixture
def node(single) -> Iterator[Node]:
    """A single card."""
    with cards(single):
        single.start()
        wait_cards(*single.nodes)
        yield single.nodes[0]


def peak_memory(node: Node) -> int:
    return int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{node.pid}/status").read_text(encoding="ascii"))[0]) << 10


def written(node: Node) -> int:
    """The bytes that the daemon has passed to write(2)."""
    return int(re.findall(r"wchar: (\d+)", Path(f"/proc/{node.pid}/io").read_text(encoding="ascii"))[0])


def test_a_bundle_is_downloaded_once_and_reaches_all_nodes_in_flat_memory(lab):
    content = bundle("2.0", size=120 * MB)
    make_certificate(lab.directory, CLIENT)
    with cards(lab), release_server(lab, lab.directory) as server:
        for node in lab.nodes:
            node.start(environment={"SSL_CERT_FILE": f"{lab.directory}/cert.pem"})
        leader = lab.wait_settled()
        wait_cards(*lab.nodes)
        before = [peak_memory(node) for node in lab.nodes]
        start_update(lab.backups(leader)[0], server.release("2.0", content))
        wait_stored(content, *lab.nodes)
        assert server.requests == [("bramble-2.0.raucb", 0)]
        growth = [(peak_memory(node) - peak) // MB for node, peak in zip(lab.nodes, before, strict=True)]
        print(f"growth of the peak memory in MB: {growth}")
        assert max(growth) < 40


@pytest.mark.parametrize("has_ranges", [True, False])
def test_a_download_that_is_cut_goes_on(node, has_ranges):
    content = bundle("2.0", size=6 * MB)
    with release_server(node.lab) as server:
        server.cuts, server.has_ranges = [2 * MB, 3 * MB], has_ranges
        start_update(node, server.release("2.0", content), "--yes")
        wait_stored(content, node)
        first, second, third = server.downloads
        assert first == 0 and (0 < second < third if has_ranges else second == third == 0)


def test_a_failed_download_says_why_and_leaves_nothing(node):
    make_certificate(node.lab.directory, CLIENT)
    with release_server(node.lab, node.lab.directory) as server:
        assert "certificate isn't trusted" in failure(node, server.release("2.0", bundle("2.0")))
    assert "Connection refused" in failure(node, f"{server.base}/bramble-2.0.raucb")
    with release_server(node.lab) as server:
        output = failure(node, f"{server.base}/missing.raucb?token=hush")
        assert "status 404" in output and "hush" not in output + node.log() + str(update_status(node))
        server.cuts, server.has_ranges = [1000] * 9, False
        assert "connection was cut" in failure(node, server.release("2.0", bundle("2.0")))
        assert len(server.downloads) <= 6
    assert not stored(node)


@pytest.mark.short
def test_a_refused_bundle_is_deleted(node):
    lab, good = node.lab, bundle("2.0")
    cases = {
        "signature": bundle("2.0", key=b"another key"),
        "other hardware": bundle("2.0", compatible="other-board"),
        "damaged": good[:1000] + b"rot" + good[1003:],
        "older": bundle("0.9"),
        "incomplete": good[:-100],
        "empty": b"",
    }
    for reason, content in cases.items():
        assert reason in failure(node, as_file(lab, content)) and not stored(node)
    huge = as_file(lab, b"sparse")
    os.truncate(huge, 2 << 30)
    assert "limit for a bundle" in failure(node, huge) and not stored(node)
    assert update_status(node)["state"] == "idle"


def test_a_transfer_resumes_when_its_source_dies_and_returns(lab):
    content, (source, receiver, late) = bundle("2.0", size=64 * MB), lab.nodes
    part = f"{digest(content)}.part"
    with cards(lab, source, receiver) as (source_card, _):
        lab.start()
        lab.wait_settled()
        wait_cards(source, receiver)
        before = written(receiver)
        start_update(source, as_file(lab, content))
        lab.wait_until(lambda: stored(receiver).get(part, 0) > 24 * MB, "a part has arrived", 120)
        source_card.power_off()
        lab.wait_until(lambda: "will try again" in str(update_status(late)), "the status says so", 120)
        assert list(stored(receiver)) == [part]
        source_card.power_on()
        wait_stored(content, receiver)
        assert written(receiver) - before < len(content) + 16 * MB


def test_a_new_card_gets_the_target_from_a_node_with_an_intact_copy_and_older_bundles_go(lab):
    old, new, (first, second, late) = bundle("2.0"), bundle("3.0"), lab.nodes
    with cards(lab) as slots:
        first.start()
        lab.wait_formed(first)
        wait_cards(first)
        # A single node waits for the owner, so nothing is installed.
        for content in (old, new):
            start_update(first, as_file(lab, content))
            wait_stored(content, first)
        second.start()
        wait_stored(new, second)
        slots[1].power_off()
        with open(f"{first.data_path}/updates/{digest(new)}.raucb", "r+b") as file:
            file.write(b"rot")
        late.start()
        lab.wait_until(lambda: "The copy from n1 is damaged" in str(update_status(late)), "the status says so", 120)
        assert not stored(late)
        slots[1].power_on()
        wait_stored(new, late)


def test_a_full_card_refuses_a_bundle_and_says_so(lab):
    content, (first, second, full) = bundle("2.0", size=30 * MB), lab.nodes
    with cards(lab), release_server(lab) as server:
        lab.start(first, second)
        start_on_small_disk(full, 80)
        lab.wait_settled()
        wait_cards(*lab.nodes)
        for source in (as_file(lab, content), server.release("2.0", content)):
            assert "no room for the bundle" in failure(full, source) and not stored(full)
        status, answer = upload(full, scoped_token(full, "admin"), content)
        assert status == 507 and "no room" in str(answer) and not stored(full)
        start_update(first, as_file(lab, content))
        lab.wait_until(lambda: "no room for the bundle" in str(update_status(first)["nodes"]), "the status says why")
        assert not stored(full) and lab.http("/", full.address).status == 200


def upload(node: Node, token: str, content: bytes) -> tuple[int, dict]:
    """Sends a bundle to the dashboard's API."""
    headers = {"Authorization": f"Bearer {token}"}
    answer = node.lab.http("/api/update/bundle", node.address, "POST", headers, PORT, timeout=120, body=content)
    return answer.status, json.loads(answer.body)


def test_a_node_with_the_package_has_a_card_check_its_upload(lab):
    content, (first, second, package) = bundle("2.0", size=5 * MB), lab.nodes
    with cards(lab, first, second):
        package.start()
        lab.wait_formed(package)
        token = scoped_token(package, "admin")
        status, answer = upload(package, token, content)
        assert status == 409 and "needs a card" in str(answer) and not stored(package)
        lab.start(first, second)
        lab.wait_settled()
        wait_cards(*lab.nodes, count=2)
        status, answer = upload(package, token, bundle("2.0", key=b"another key"))
        assert status == 422 and "signature" in str(answer) and not any(stored(node) for node in lab.nodes)
        assert upload(package, token, content) == (200, {"digest": digest(content)})
        assert call(package, "POST", "/api/update", token, {"digest": digest(content)})[0] == 200
        wait_stored(content, first, second)


def test_a_backup_has_no_bundle(node):
    content = bundle("2.0", size=5 * MB)
    start_update(node, as_file(node.lab, content))
    wait_stored(content, node)
    assert os.path.getsize(back_up(node)[0]) < MB


def test_a_bundle_crosses_the_link_to_another_home_once(internet):
    content = bundle("2.0", size=8 * MB)
    home, parents = internet.add_home("home", nodes=2), internet.add_home("parents", nodes=3, cgnat=True)
    with cards(home), cards(parents):
        internet.start()
        internet.link(home, parents)
        wait_cards(*home.nodes)
        wait_cards(*parents.nodes)
        # The node that has the link doesn't have the bundle, and the node that asks has no link.
        holder = next(node for node in home.nodes if node is not home.worker())
        asker = next(node for node in parents.nodes if node is not parents.worker())
        assert upload(holder, scoped_token(holder, "admin"), content)[0] == 200
        before = parents.line.bytes()
        assert call(asker, "POST", "/api/update", scoped_token(asker, "admin"), {"digest": digest(content)})[0] == 200
        wait_stored(content, *parents.nodes)
        assert len(content) < parents.line.bytes() - before < 1.5 * len(content) and not stored(home.worker())
