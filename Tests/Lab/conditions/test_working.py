"""No false alarms: unusual set-ups that work stay green."""

import pytest
from conditions.scene import Scene
from conditions.tables import WORKING

# Seconds, enough for a visitor check to fail, be retried and alert.
QUIET = 30


@pytest.mark.parametrize("row", WORKING.values(), ids=WORKING)
def test_a_set_up_that_works_stays_green(internet, row):
    with Scene(internet, row.nodes, **row.router) as scene:
        row.start(scene)
        # A visitor may end the advice.
        if row.advice:
            last = scene.home.nodes[-1]
            scene.home.wait_until(lambda: row.advice in [each["code"] for each in scene.conditions(last)], row.advice)
        scene.wait_visitors(row.visitors)
        scene.wait_green()
        scene.enable_alerts(delay=2)
        scene.stays_equal(scene.problems, [], QUIET)
        scene.wait_ping()
        assert (scene.exit_code(), scene.messages(), scene.statuses()) == (0, [], {row.visitors})
        assert not [each for each in scene.observer.status().report.get("addresses", []) if each["state"] == "down"]
