"""A planned move of a floating address fails no request: new ones find the new holder, those under way stay where they
began, and are finished there."""

import os
import sys
import threading
import time

import pytest

import refusing
from bench.asker import Asker
from harness.commands import command
from harness.downloads import Download, large_file
from harness.floating import FLOATING6, RATE, active, moved, resign, rules
from lab import FLOATING, Lab
from namespace import ip
from spinning import thread_called

LOAD_SECONDS = 5


@pytest.fixture
def lab():
    """Three nodes of which only the leader answers. With sharing, its rules keep the connections (see sharing/)."""
    with Lab(3, {"floating": {"share": False}}) as made:
        yield made


def patient(lab, timeout: str) -> None:
    """Has all nodes wait so long for what is under way."""
    for node in lab.nodes:
        node.configuration["http"] = {"drain_timeout": timeout, "answer_timeout": "300s"}
        node.configuration["log"] = {"level": "debug"}


@pytest.mark.parametrize("how", ["drain", "resign", "stop"])
def test_no_request_fails_while_the_address_moves(lab, how):
    content = large_file(lab.nodes)
    patient(lab, "60s")
    lab.start()
    leader = lab.wait_settled()
    download = Download(lab)
    with Asker(lab.client, FLOATING, 80, 1000 / RATE, 10, 0) as asker:
        lab.wait_until(lambda: asker.last()[1] == leader.name, "the load is there")
        end = time.monotonic() + LOAD_SECONDS
        if how == "stop":
            stopping = threading.Thread(target=leader.stop)
            stopping.start()
        else:
            done = command(leader, how, *(["--no-wait"] if how == "drain" else []))
            assert done.returncode == 0, done.stderr
            moved(lab, leader)
        lab.wait_until(lambda: asker.last()[1] not in ("", leader.name), "another node answers")
        assert leader.running and FLOATING in lab.addresses_on(leader), "it let a download go that is under way"
        assert download.finish() == content and download.served_by == leader.name
        time.sleep(max(0, end - time.monotonic()))
        answers = asker.drain()
    assert answers.failures == {}, lab.describe()
    assert len(answers.good) == len(answers.planned)
    assert leader.name in answers.names and set(answers.names) - {leader.name}
    if how == "stop":
        stopping.join(timeout=60)
        assert not leader.running
    lab.wait_until(lambda: len(lab.holders()) == 1, "the former holder has let go")


@pytest.mark.parametrize("address", [FLOATING, FLOATING6])
def test_who_asks_for_a_lingering_address_is_answered_by_the_new_holder_alone(lab, address):
    content = large_file(lab.nodes)
    patient(lab, "60s")
    for node in lab.nodes:
        node.configuration["floating"]["addresses"] = [address]
    lab.start()
    names = [node.name for node in lab.nodes]
    lab.wait_until(lambda: all(node.status().alive == names for node in lab.nodes), "they are one cluster")
    lab.wait_until(lambda: all(node.status().signal in ("leader", "member") for node in lab.nodes), "all have settled")
    leader = lab.wait_until(lambda: active(lab, address), "one is Active")
    download = lab.wait_until(lambda: Download(lab, address), "it serves")
    assert download.served_by == leader.name
    new = resign(lab, leader, address)
    for _ in range(20):
        ip("neigh", "flush", "dev", "eth0", inside=lab.client)
        assert lab.http("/", address=address).served_by == new.name
    assert address in lab.addresses_on(leader), "the former holder has it still, and says nothing"
    assert download.finish() == content, lab.describe()
    lab.wait_until(lambda: lab.holders(address) == [new], "it is let go when nothing is under way")
    assert "drop" not in rules(leader)


@pytest.mark.short
def test_there_and_back_again_and_on_to_a_third(lab):
    content = large_file(lab.nodes)
    patient(lab, "60s")
    lab.start()
    first = lab.wait_settled()
    downloads = [Download(lab)]
    second = resign(lab, first)
    downloads.append(Download(lab))
    third = resign(lab, second)
    downloads.append(Download(lab))
    for _ in range(2):
        resign(lab, active(lab))
        downloads.append(Download(lab))
    assert [download.served_by for download in downloads[:3]] == [first.name, second.name, third.name]
    # A packet is passed on twice at most: what began before that may be cut off, in what order they move.
    for download in downloads[-3:]:
        assert download.finish() == content, lab.describe()


def test_a_client_that_does_not_read_is_waited_for_no_longer_than_configured(lab):
    large_file(lab.nodes)
    patient(lab, "1s")
    lab.start()
    first = lab.wait_settled()
    stuck = Download(lab)
    second = resign(lab, first)
    lab.wait_until(lambda: lab.holders() == [second], "the former holder lets go")
    lab.wait_until(lambda: "chain" not in rules(first) + rules(second), "no rule is left")
    for node, text in ((first, "cut off 1 connection that didn't finish in time"), (second, f"stay at {first.address}")):
        lab.wait_until(lambda: text in node.log(), f"{node.name} tells of it")
    stuck.wire.close()


@pytest.mark.skipif(not refusing.can_refuse, reason="the numbers of this machine's system calls are not known")
def test_where_connections_cannot_be_counted_none_is_taken_for_finished(lab):
    content = large_file(lab.nodes)
    patient(lab, "15s")
    for node in lab.nodes:
        node.start(through=(sys.executable, refusing.__file__, "connections"))
    first = lab.wait_settled()
    download = Download(lab)
    second = resign(lab, first)
    lab.stays_true(lambda: FLOATING in lab.addresses_on(first), "the former holder keeps what a download may need", seconds=2)
    assert download.finish() == content and download.served_by == first.name, lab.describe()
    assert first.log().count("can't tell whether a floating address that has moved away still has open connections here") == 1
    lab.wait_until(lambda: lab.holders() == [second], "it lets go when its time is over")


def test_rules_go_with_the_process(lab):
    large_file(lab.nodes)
    patient(lab, "600s")
    lab.start()
    first = lab.wait_settled()
    stuck = Download(lab)
    second = resign(lab, first)
    assert f"ip daddr {FLOATING}" in rules(second) and f"arp daddr ip {FLOATING} drop" in rules(first)
    for node in (first, second):
        node.kill()
        assert rules(node) == ""
    stuck.wire.close()


def test_without_the_library_the_address_is_handed_over_plainly(lab):
    os.mkdir(f"{lab.directory}/none")
    with open(f"{lab.directory}/none/libnftables.so.1", "wb"):
        pass
    for node in lab.nodes:
        inherited = os.environ.get("LD_LIBRARY_PATH")
        node.start(environment={"LD_LIBRARY_PATH": ":".join(filter(None, [f"{lab.directory}/none", inherited]))})
    leader = lab.wait_settled()
    assert "will be cut off" in "".join(leader.status().report["warnings"])
    new = resign(lab, leader)
    lab.wait_until(lambda: lab.holders() == [new], "the former holder lets go")
    with open(leader.log_path, encoding="utf-8") as log:
        assert log.read().count("libnftables1") == 1
    lab.wait_until(lambda: lab.http("/").served_by == new.name, "the new holder serves")
    assert all(rules(node) == "" for node in lab.nodes)


@pytest.fixture(scope="module")
def idle():
    """One running node, shared by tests that only read."""
    with Lab(1) as lab:
        lab.start()
        lab.wait_formed()
        yield lab


@pytest.mark.parametrize("thread", ["bramble-node", "bramble-network", "bramble-handover", "lifelines"])
def test_what_others_wait_for_has_real_time_priority(idle, thread):
    node, = idle.nodes
    # The kernel keeps fifteen letters of a name.
    number = thread_called(node.pid, thread[:15])
    idle.wait_until(lambda: os.sched_getscheduler(number) & ~os.SCHED_RESET_ON_FORK == os.SCHED_RR, "it has it")
