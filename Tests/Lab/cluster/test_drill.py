"""`bramble drill`."""

import contextlib
import itertools
import json
import os
import re
import signal
import socket
import subprocess

import pytest
from harness.cluster_settings import PLUM, protection
from harness.commands import command
from harness.internet_lines import nft
from harness.radio import Radio
from lab import FLOATING, Lab
from namespace import ip_batch, socket_in
from node import toml
from prober import Prober
from terminal import Terminal


@contextlib.contextmanager
def drill(node):
    line = node.command("drill", "--json", "--socket", node.socket_path)
    with subprocess.Popen(line, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def result(process, code=0):
    output = process.communicate(timeout=120)[0]
    assert process.returncode == code, output
    return json.loads(output)


def states(report):
    return {step["name"]: step["state"] for step in report["steps"]}


def test_two_drills_at_once_give_each_pi_one_turn_despite_preemption(lab):
    for node, priority in zip(lab.nodes, (200, 150, 100), strict=True):
        node.configuration["floating"].update({"preempt": True, "priority": priority})
    lab.start()
    lab.wait_settled()
    first, second, third = lab.nodes
    lab.wait_until(lambda: lab.holders() == [first], "the highest priority leads")
    with drill(second) as one, drill(third) as other:
        for node in (second, third, first):
            lab.wait_until(
                lambda node=node: lab.holders() == [node] and node.status().signal == "identify",
                f"{node.name} has the address and blinks",
            )
        report = result(one)
        assert result(other) == report
    assert list(states(report).values()) == ["passed"] * 3 and not report["plug"]
    assert first in lab.holders() and lab.wait_settled() is first


def test_a_pi_on_wifi_gets_its_turn_and_a_cable_leads_again():
    with Lab(3) as lab, Radio(lab.nodes[0]):
        wireless, *wired = lab.nodes
        lab.start(*wired)
        lab.wait_formed(*wired)
        lab.start(wireless)
        leader = lab.wait_settled()
        assert leader in wired
        with drill(wireless) as process:
            lab.wait_until(
                lambda: lab.holders() == [wireless] and lab.http().status == 200, "the site answers over Wi-Fi"
            )
            report = result(process)
        assert list(states(report).values()) == ["passed"] * 3
        assert [step["name"] for step in report["steps"] if "Wi-Fi" in step["machine"]] == [wireless.name]
        # The former holder keeps the address until its connections have ended.
        assert leader in lab.holders() and lab.wait_settled() is leader


def test_each_address_is_tested_on_each_pi_and_goes_back_to_its_holder():
    second = "10.77.0.251"
    addresses = [FLOATING, second, "fd77::250"]
    with Lab(3, {"floating": {"addresses": addresses, "spread": False}}) as lab:
        leader, *others = lab.nodes
        lab.start(leader)
        lab.wait_until(lambda: all(map(lab.holders, addresses)), "one node has all addresses")
        lab.start(*others)
        lab.wait_settled()
        assert command(leader, "resign", "--address", second).returncode == 0
        lab.wait_until(lambda: leader not in lab.holders(second), "another node has the second address")
        before = list(map(lab.holders, addresses))
        (broken,) = (node for node in others if node not in lab.holders(second))
        chain = f"type filter hook input priority 0; ip daddr {second} tcp dport 80 drop;"
        nft(broken.namespace, f"table inet wall {{ chain wall {{ {chain} }}; }}")
        with drill(leader) as process:
            for node in (*others, leader):
                lab.wait_until(lambda node=node: all(node in lab.holders(each) for each in addresses), "it has all")
            report = result(process, 1)
        assert states(report) == {node.name: "failed" if node is broken else "passed" for node in lab.nodes}
        lab.wait_until(lambda: list(map(lab.holders, addresses)) == before, "each address is back")


def test_a_broken_pi_is_found_and_a_drained_one_stays_drained(lab):
    # With load sharing, only the broken node's own visitors would wait.
    for node in lab.nodes:
        node.configuration["floating"]["share"] = False
    lab.start()
    leader = lab.wait_settled()
    broken, drained = lab.backups(leader)
    assert command(leader, "drain", drained.name).returncode == 0
    chain = f"type filter hook input priority 0; iifname != lo ip daddr {FLOATING} tcp dport 80 drop;"
    nft(broken.namespace, f"table inet wall {{ chain wall {{ {chain} }}; }}")
    with Prober(lab, pause=0.05) as prober:
        lab.wait_until(lambda: prober.fetched, "a visitor gets the page")
        done = command(broken, "drill", "--plug", "--json")
    outage = max(later.at - earlier.at for earlier, later in itertools.pairwise(prober.fetched))
    print(f"visitors got no answer for {outage:.1f} s")
    assert 1 < outage < 20
    assert done.returncode == 1 and "pull" not in done.stderr, done
    assert states(json.loads(done.stdout)) == {broken.name: "failed", drained.name: "skipped", leader.name: "passed"}
    assert "firewall" in done.stdout
    assert leader in lab.holders() and drained.status().report["node"]["draining"]


@pytest.mark.parametrize("is_broken", [True, False])
def test_the_only_other_pi_checks_despite_an_open_connection(is_broken):
    with Lab(2, {"floating": {"share": False}}) as lab:
        lab.start()
        leader = lab.wait_settled()
        (other,) = lab.backups(leader)
        if is_broken:
            chain = f"type filter hook input priority 0; iifname != lo ip daddr {FLOATING} tcp dport 80 drop;"
            nft(other.namespace, f"table inet wall {{ chain wall {{ {chain} }}; }}")
        with (
            socket_in(leader.namespace, socket.AF_INET, socket.SOCK_STREAM) as server,
            socket_in(lab.client, socket.AF_INET, socket.SOCK_STREAM) as client,
        ):
            server.bind((FLOATING, 22))
            server.listen()
            client.connect((FLOATING, 22))
            with drill(leader) as process:
                report = result(process, int(is_broken))
        assert f"from {leader.name}" in report["steps"][0]["findings"][0]


def test_a_pi_without_its_cable_says_where_the_result_is(lab):
    lab.start()
    leader = lab.wait_settled()
    with Terminal(leader.command("drill", "--socket", leader.socket_path)) as terminal:
        lab.wait_until(lambda: terminal.read() or f"plug of {leader.name}" in terminal.output, "it invites")
        lab.pull(leader)
        lab.wait_until(lambda: terminal.read() or f"{leader.name} is cut off" in terminal.output, "it explains")


def test_the_result_lists_a_bad_link():
    with Lab(3) as lab, Radio(lab.nodes[2], looks_wired=True) as radio:
        radio.set_quality(0, 0)
        lab.start()
        lab.wait_settled()
        radio.set_quality(0, 0, loss=0.1)
        title = f"The network link of {lab.nodes[2].name} is unreliable"
        lab.wait_until(lambda: title in str(lab.nodes[0].status().report), "the link is reported")
        with drill(lab.nodes[0]) as process:
            assert title in json.loads(process.communicate(timeout=120)[0])["conditions"]


@pytest.mark.parametrize("how", ["ctrl-c", "power cut"])
def test_an_interrupted_drill_gives_the_address_back(lab, how):
    lab.start()
    leader = lab.wait_settled()
    tested, runner = lab.backups(leader)
    with drill(runner) as process:
        lab.wait_until(lambda: tested in lab.holders(), "the address has moved")
        if how == "ctrl-c":
            process.send_signal(signal.SIGINT)
            assert result(process, 3)["phase"] == "interrupted"
        else:
            lab.pull(runner)
            runner.kill()
    done = command(tested, "drill", "--last")
    cause = "stopped on request" if how == "ctrl-c" else f"lost contact with {runner.name}"
    assert done.returncode == 3 and cause in done.stdout, done
    lab.wait_until(lambda: lab.holders() == [leader], "the address is back")
    assert not any(member["draining"] for member in leader.status().report["cluster"]["members"])


def test_the_result_outlives_the_pi_that_ran_the_drill(lab):
    lab.start()
    leader = lab.wait_settled()
    with Terminal(leader.command("drill", "--socket", leader.socket_path)) as terminal:
        lab.wait_until(lambda: terminal.read() or f"plug of {leader.name}" in terminal.output, "it invites")
        lab.pull(leader)
        leader.kill()
    done = command(lab.backups(leader)[0], "drill", "--last")
    assert done.returncode == 0, done
    text = " ".join(done.stdout.split())
    assert re.search(rf"started .* Unplugged: {leader.name} .* Visitors waited up to \d\d+ ms\.$", text), done
    lab.replug(leader)
    leader.start()
    lab.wait_settled()
    assert f"Unplugged: {leader.name}" in command(leader, "drill", "--last").stdout


def test_one_pi_with_a_private_site_passes_and_shows_no_secret():
    with Lab(1, {"floating": {"virtual_mac": True}}) as lab:
        (node,) = lab.nodes
        node.write_configuration(toml(node.configuration) + protection("/"))
        node.start(write=False)
        lab.wait_until(lambda: lab.holders() and lab.http().status == 401, "the front page is private")
        assert command(node, "drill", "--last").returncode == 1
        usb = "enx0277000000aa"
        ip_batch(node.namespace, f"link add {usb} type veth peer name usb0", f"address add 10.78.0.1/24 dev {usb}")
        done = command(node, "drill", "--plug")
        assert done.returncode == 0 and "With a second one" in done.stdout, done
        assert f"Linux {os.uname().release}" in done.stdout and "eth0 (" in done.stdout
        output = done.stdout + command(node, "drill", "--last", "--json").stdout
        assert "enx (" in output and usb not in output and "bramble-v (" in output
        assert lab.key not in output and PLUM not in output and not re.search(r"(\w\w:){5}", output)
