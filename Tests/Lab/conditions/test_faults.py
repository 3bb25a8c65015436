"""Each fault is one condition, with one alert and a fix, and all of that ends with the repair."""

import os

import pytest
from conditions.rows import Fault
from conditions.scene import Scene
from conditions.tables import FAULTS

ROWS = [pytest.param(row, id=name, marks=[pytest.mark.promise(9)] if row.short else []) for name, row in FAULTS.items()]


@pytest.mark.parametrize("row", ROWS)
def test_a_fault_is_reported_once_until_it_is_repaired(internet, row):
    states = row.alerts if row.alerts is not None else () if row.severity == "advice" else ("raised", "resolved")
    messages = [[(row.code, state)] * row.subjects for state in states]
    with Scene(internet, row.nodes) as scene:
        steps = row.steps(scene)
        next(steps)
        check_green(scene, row)
        scene.enable_alerts(row.delay)

        next(steps)
        fix = check_reported(scene, row, messages[:1])

        next(steps, None)
        check_green(scene, row)
        scene.wait_equal(scene.messages, messages, "the messages")
        scene.wait_ping()
        if fix["action"] == "open":
            assert scene.run_fix(fix).returncode != os.EX_USAGE, fix
        assert scene.messages() == messages, f"{scene.services.texts('json')}\n{scene.home.describe()}"


def listed(scene: Scene, row: Fault) -> list[tuple[str, str]]:
    return relevant(row, [(each["code"], each["severity"]) for each in scene.conditions()])


def relevant(row: Fault, conditions: list[tuple[str, str]]) -> list[tuple[str, str]]:
    return [(code, severity) for code, severity in conditions if code == row.code or severity != "advice"]


def check_green(scene: Scene, row: Fault) -> None:
    scene.wait_visitors(200)
    scene.wait_green(row.timeout)
    scene.wait_equal(lambda: listed(scene, row) + relevant(row, scene.metrics()), [], "the conditions")
    assert scene.exit_code() == 0, scene.problems()


def check_reported(scene: Scene, row: Fault, messages: list) -> dict:
    """Returns the condition's fix."""
    expected, is_advice = [(row.code, row.severity)] * row.subjects, row.severity == "advice"
    scene.home.wait_until(lambda: listed(scene, row), "there is a condition", row.timeout)
    scene.wait_equal(lambda: listed(scene, row), expected, "the conditions", row.timeout / 2)
    scene.wait_equal(scene.messages, messages, "the messages", 30 + 20 * row.delay)
    assert scene.statuses() == {row.visitors}
    assert scene.exit_code() == (0 if is_advice else row.exit_code)
    assert relevant(row, scene.metrics()) == expected

    condition = next(each for each in scene.conditions() if each["code"] == row.code)
    fix = condition["fix"]
    assert (condition["page"] if fix["action"] == "open" else fix["action"]) == row.button
    assert fix["label"] and condition["details"] and 0 < len(condition["title"]) <= 48, condition

    pings = scene.pings()
    scene.stays_equal(lambda: (listed(scene, row), scene.messages()), (expected, messages), 2 * row.delay)
    if is_advice:
        scene.wait_ping()
    else:
        assert scene.pings() == pings, "the heartbeat has stopped"
    return fix
