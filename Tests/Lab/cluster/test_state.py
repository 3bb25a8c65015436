"""Shared records as commands use them: app drains that last, and replies that wait for the other nodes."""

import json
import time

from harness.commands import command
from harness.programs import running, wait_app
from harness.uploads import known, new_token
from lab import Lab


def test_an_app_is_drained_and_resumed_on_a_node_that_is_off():
    with Lab(2) as lab, running(lab) as (leader, _):
        (other,) = lab.backups(leader)
        for verb, words, state in [("drain", "stays out of service", "draining"), ("resume", "is in service", "up")]:
            assert other.stop() == 0
            lab.wait_until(lambda: leader.status().members[other.name] == "left", "it has left")
            done = command(leader, verb, "--app", "guestbook", other.name)
            assert done.returncode == 0 and f"When it comes back, guestbook {words}" in done.stdout, done
            other.start(write=False)
            wait_app(lab, other, state)


def test_an_app_drain_arrives_although_its_first_datagrams_are_lost():
    with Lab(2) as lab, running(lab) as (leader, _):
        (other,) = lab.backups(leader)
        lab.blackhole(other)
        assert command(leader, "drain", "--no-wait", "--app", "guestbook", other.name).returncode == 0
        time.sleep(1)
        lab.unblackhole(other)
        wait_app(lab, other, "draining")
        assert command(other, "resume", "--app", "guestbook", other.name).returncode == 0
        wait_app(lab, other, "up")
        events = json.loads(command(other, "events", "--kind", "drain", "--json").stdout)["events"]
        expected = [f"The app guestbook is {state} service on {other.name}." for state in ("back in", "out of")]
        assert [event["text"] for event in events] == expected


def test_a_token_is_revoked_on_every_node_only_when_each_has_confirmed_it(formed):
    lab, leader = formed
    hung = lab.backups(leader)[0]
    for name in ("first", "second"):
        new_token(leader, name)

    def confirmed() -> bool:
        # On a busy machine a node may answer too late, and the reply is then right to name it.
        new_token(leader, "probe")
        return "is revoked on every node" in command(leader, "token", "revoke", "probe").stdout

    lab.wait_until(confirmed, "all nodes confirm in time")
    assert all(known(node) == ["first", "second"] for node in lab.nodes)
    hung.hang()
    done = command(leader, "token", "revoke", "first")
    hung.resume()
    assert done.returncode == 0 and "every node" not in done.stdout, done
    assert hung.name in done.stdout and "confirmed that yet" in done.stdout, done
    lab.wait_until(lambda: known(hung) == ["second"], "it has caught up")
