"""One data folder, used in turn by this version and the one in the card's other slot."""

import os

import pytest
from harness.cluster_settings import config, get, run, status_at
from harness.damage import Contents, codes, wait_code
from harness.dashboard_access import role
from harness.pairing import KEYLESS, fingerprints
from lab import Lab
from node import BRAMBLE, Node


def switch(node: Node, program: str) -> None:
    assert node.stop() == 0
    node.program = program
    node.start()
    node.lab.wait_until(node.status, "it has started")


@pytest.mark.parametrize("then", ["intact", "identity", "shared"])
def test_update_rollback_revoke_update(has_cluster_settings, then):
    if not has_cluster_settings:
        pytest.skip("the earlier version has no second slot")
    with Lab(1, KEYLESS) as lab:
        node, old = lab.nodes[0], os.environ["BRAMBLE_OLD"]
        node.program = old
        node.start()
        lab.wait_formed()
        contents = Contents.create(node)
        switch(node, BRAMBLE)
        contents.wait_at(node)
        assert "state_repaired" not in codes(node)
        assert run(node, "key", "rotate").returncode == 0
        assert run(node, "drain").returncode == 0

        switch(node, old)
        assert run(node, "resume").returncode == 0
        contents.wait_at(node)
        assert run(node, "token", "revoke", "read").returncode == 0
        assert run(node, "key", "rotate").returncode == 0
        config(node, "set", "http.idle_timeout", "31s")
        keys = fingerprints(lab, node)
        assert node.stop() == 0
        if then != "intact":
            os.remove(f"{node.data_path}/{then}")

        node.program = BRAMBLE
        node.start()
        assert role(node, contents.token) == 401
        assert get(node, "http.idle_timeout") == "31s" and fingerprints(lab, node) == keys
        if then == "shared":
            # Its copy is from before the revocation.
            wait_code(node, "state_lost")
        elif then == "intact":
            lab.wait_formed()
            assert status_at(node) == 401 and "state_repaired" not in codes(node)
            assert not [name for name in os.listdir(node.data_path) if "damaged" in name or "draining" in name]
