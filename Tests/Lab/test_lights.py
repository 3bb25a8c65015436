"""The lights as a person sees them: here on the daemon's terminal."""

import itertools
import re

from harness.clock import WITH_THE_TIME, hours
from harness.drawn_lights import drawn, shown
from lab import Lab
from lights import DARK, table

RESET = "\x1b[0m\x1b[K"


def test_the_terminal_shows_the_lights_of_leader_and_member():
    with Lab(2, {"lights": {"output": "terminal"}}) as lab:
        lab.start()
        leader = lab.wait_formed()
        member = lab.backups(leader)[0]
        lab.wait_until(lambda: leader.status().signal == "leader" and member.status().signal == "member", "they show it")
        # A member's lights are steady: green and yellow. A leader's green beats.
        lab.wait_until(lambda: shown(member).startswith("●●○"), "the member's are steady")
        before = len(drawn(leader))
        lab.wait_until(lambda: {"●●○", "○●○"} <= {line[:3] for line in drawn(leader)[before:]}, "the leader's green beats")
        steady = len(drawn(member))
        lab.stays_true(lambda: len(drawn(member)) == steady, "the member's do not change", seconds=2)
        assert all(node.stop() == 0 for node in (leader, member))
        assert shown(leader) == shown(member) == "○○○○", "dark means dead"


def blinks(node, since: int) -> bool:
    """Whether all lamps of a node have been lit at once, and dark at once, since it had drawn so many lines."""
    return {"●●●●", "○○○○"} <= set(drawn(node)[since:])


def identify(asked, *arguments: str) -> tuple[int, str]:
    """`bramble identify` on a node: how it ended, and what it said."""
    done = asked.run_command("identify", *arguments, "--socket", asked.socket_path)
    return done.returncode, done.stdout + done.stderr


def test_any_node_shows_itself_when_any_other_is_asked_for_it():
    with Lab(3, {"lights": {"output": "terminal"}}) as lab:
        lab.start()
        lab.wait_settled()
        signals = {node: node.status().signal for node in lab.nodes}
        for asked, meant in itertools.permutations(lab.nodes, 2):
            lines = {node: len(drawn(node)) for node in lab.nodes}
            status, text = identify(asked, meant.name, "--for", "1min")
            assert (status, text) == (0, f"{meant.name} blinks fast for 60 seconds\n")
            lab.wait_until(lambda: blinks(meant, lines[meant]), "its lights blink")
            assert not [node for node in lab.nodes if node != meant and blinks(node, lines[node])]
            status, text = identify(asked, meant.status().node_id[:8], "--off")
            assert (status, text) == (0, f"{meant.name} has stopped blinking\n")
            assert meant.status().signal == signals[meant]


def test_one_that_does_not_answer_is_told_of(formed):
    lab, leader = formed
    first, second = lab.backups(leader)
    assert identify(first, second.name) == (
        0, f"{second.name} can't blink: its lights are switched off ([lights] output) or don't work\n")
    second.hang()
    status, text = identify(first, second.name)
    # It is held for dead within a second.
    assert status == 1 and ("didn't answer within 3 seconds" in text or "doesn't answer, so it can't blink" in text), text
    status, text = identify(first, "nobody")
    assert status == 1 and leader.name in text, text


def test_by_night_the_lights_are_dark_until_a_person_asks(single):
    node = single.nodes[0]
    quiet = hours(-2, 2)
    node.configuration["lights"] = {"output": "terminal", "quiet": quiet}
    node.start(through=WITH_THE_TIME, environment={"TZ": "UTC"})

    def dark_until():
        return node.status().report["lights"].get("dark_until")

    single.wait_until(lambda: dark_until() == quiet[-5:] and shown(node) == "○○○○", "it is dark")
    status = node.run_command("status", "--socket", node.socket_path).stdout
    assert re.search(rf"off during quiet hours until {quiet[-5:]} \(it's \d\d:\d\d UTC now\)", status), status
    lines = len(drawn(node))
    single.stays_true(lambda: len(drawn(node)) == lines, "it stays so", seconds=2)
    assert identify(node, node.name) == (0, f"{node.name} blinks fast for 30 seconds\n")
    single.wait_until(lambda: blinks(node, lines) and dark_until() is None, "its lights blink")
    assert identify(node, node.name, "--off")[0] == 0
    single.wait_until(lambda: dark_until() and shown(node) == "○○○○", "it is dark again")
    for others in ("never", hours(2, 4)):
        lines = len(drawn(node))
        node.configuration["lights"]["quiet"] = others
        node.write_configuration()
        node.reload()
        single.wait_until(lambda: not dark_until() and "●" in "".join(drawn(node)[lines:]), "it is lit")
        node.configuration["lights"]["quiet"] = quiet
        node.write_configuration()
        node.reload()
        single.wait_until(lambda: dark_until() and shown(node) == "○○○○", "it is dark once more")
    # Where it is five hours earlier, these hours are over.
    node.stop()
    lines = len(drawn(node))
    node.start(through=WITH_THE_TIME, environment={"TZ": "EARLIER+5"})
    single.wait_until(lambda: node.status().signal == "alone", "it is there again")
    assert dark_until() is None and "●" in "".join(drawn(node)[lines:])
    status = node.run_command("status", "--socket", node.socket_path).stdout
    assert re.search(rf"quiet hours {quiet} \(it's \d\d:\d\d EARLIER now\)", status), status


def test_every_signal_a_node_can_show_is_in_the_table(formed):
    lab, leader = formed
    signals = table()
    for node in lab.nodes:
        assert signals.get("".join(letter for letter in node.status().signal if letter.isalpha()), DARK) != DARK
    assert leader.status().report["lights"]["output"] == "off"
