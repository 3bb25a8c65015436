"""What `make conformance` does, in short: well-known tools find no fault in a node's web server."""

import pytest
from web.conformance import SLOW, load_faults, slow_faults, start, tls_faults

pytestmark = pytest.mark.xdist_group("busy")


@pytest.fixture
def served(single):
    start(single)
    return single


def test_only_strong_protocols_and_ciphers_are_offered(served):
    assert tls_faults(served, "--protocols", "--std") == []


@pytest.mark.parametrize("slowness", SLOW, ids=lambda slowness: slowness.what)
def test_slow_clients_keep_nobody_out(served, slowness):
    assert slow_faults(served, slowness, "http", 8) == []


def test_everything_that_is_asked_at_once_by_http2_is_answered(served):
    assert load_faults(served, 1000, "-c", "5", "-m", "20") == []
    assert load_faults(served, 200, "-c", "5", "-m", "10", "-w", "10", "-W", "10") == []
