"""A linked home of an earlier version can't keep pages closed."""

import subprocess

import pytest
from harness.cluster_settings import PLUM, config, run, status_at, wait_warning
from harness.linked_sites import ANN, wait_page
from node import BRAMBLE, BRAMBLE_OLD


def test_no_rollback_to_closed_pages_until_the_linked_home_is_updated(internet, has_cluster_settings):
    usage = subprocess.run([BRAMBLE_OLD, "home", "--help"], capture_output=True, text=True, check=False).stdout
    if not has_cluster_settings or "invite" not in usage:
        pytest.skip("the earlier version can't link homes")
    home, parents = internet.add_home("home"), internet.add_home("parents", cgnat=True)
    new, old = home.nodes[0], parents.nodes[0]
    old.program = BRAMBLE_OLD
    internet.start()
    config(new, "set", ANN, PLUM)
    home.publish({"index.html": "first", "private/index.html": "secret"})
    internet.link(home, parents)
    wait_page(parents, "first")
    home.publish({"index.html": "second"})
    wait_page(parents, "second")
    config(new, "unset", "protect./private")
    internet.wait_until(lambda: status_at(old) == 404, "the protection is gone")
    refused = run(new, "rollback")
    assert refused.returncode == 1 and "the linked home" in " ".join(refused.stderr.split())
    parents.bramble("rollback")
    wait_warning(new, "shows them to everybody")
    old.stop()
    old.program = BRAMBLE
    old.start()
    wait_warning(new, "stay closed")
    internet.wait_until(lambda: status_at(old) == 401, "the page is closed in both homes")
