"""Nodes with apps go out of service while all answer. Forms can't be repeated: each loss shows."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.commands import command
from harness.crowd import crowd
from harness.programs import LONG_CONNECT_TIMEOUT, TURNS, Program, running, well
from harness.sharing import SHARED, wait_shared
from lab import Lab


@pytest.mark.short
def test_everything_is_restarted_one_by_one_and_no_form_is_lost():
    with Lab(3, SHARED) as lab, running(lab, TURNS) as (_, programs):
        wait_shared(lab)
        with crowd(lab, "/guestbook/?wait=0.2", method="POST") as seen:
            for node in lab.nodes:
                lab.wait_until(lambda node=node: node.name in seen.apps[-6:], "its copy answers")
                assert node.stop() == 0
                programs[node.name].kill()
                programs[node.name] = Program(node)
                node.start(write=False)
                wait_shared(lab)
        assert not seen.failures, lab.describe()


@pytest.mark.parametrize("how", ["drain", "drain from elsewhere", "stop", "cut off"])
def test_a_form_that_another_node_answers(how):
    """The node waits for it before it goes. If it can't, the visitor hears of that long before answer_timeout."""
    with Lab(2, SHARED) as lab, running(lab, LONG_CONNECT_TIMEOUT) as (leader, programs), ThreadPoolExecutor() as pool:
        (other,) = lab.backups(leader)
        programs[leader.name].kill()
        lab.wait_until(lambda: well(leader) == 1, "one copy is left")
        form = pool.submit(lab.http, "/guestbook/?wait=15", address=leader.address, method="POST", timeout=40)
        lab.wait_until(lambda: any(c["under_way"] for c in other.status().report["apps"][0]["copies"]), "it is there")
        if how == "cut off":
            lab.blackhole(other)
            assert form.result().status == 502
            return
        if how == "stop":
            assert other.stop() == 0
        else:
            assert command(other if how == "drain" else leader, "drain", other.name).returncode == 0
        programs[other.name].kill()
        assert json.loads(form.result().body)["app"] == other.name
