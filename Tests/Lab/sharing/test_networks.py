"""All nodes answer together in networks as people have them: with tunnels, firewalls and several addresses."""

import statistics
import time

import pytest
from bench import children
from bench.site_nodes import Links
from harness.commands import command
from harness.downloads import large_file
from harness.floating import FLOATING6
from harness.sharing import SHARED, wait_answering, wait_shared
from lab import FLOATING, Lab
from namespace import ip

SECOND = "10.77.0.251"


def run(namespace: str, *words: str) -> str:
    """What a program prints there."""
    return ip("netns", "exec", namespace, *words)


def with_addresses(*addresses: str) -> dict:
    """The settings."""
    return {**SHARED, "floating": {**SHARED["floating"], "addresses": list(addresses)}}


def tunnelled(lab) -> str:
    """Puts a machine behind the client, which becomes a router whose other side takes packets of 1,300 bytes."""
    inner = f"{lab.client}-t"
    ip("netns", "add", inner)
    ip(*f"link add tunnel mtu 1300 type veth peer name eth0 mtu 1500 netns {inner}".split(), inside=lab.client)
    for place, link, number in ((lab.client, "tunnel", 1), (inner, "eth0", 2)):
        ip("address", "add", f"10.9.9.{number}/24", "dev", link, inside=place)
        ip("address", "add", f"fd99::{number}/64", "dev", link, "nodad", inside=place)
        ip("link", "set", link, "up", inside=place)
    for router in ("10.9.9.1", "fd99::1"):
        ip("route", "add", "default", "via", router, inside=inner)
    run(lab.client, "sysctl", "-qw", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1")
    for node in lab.nodes:
        ip("route", "add", "10.9.9.0/24", "via", "10.77.0.200", inside=node.namespace)
        ip("route", "add", "fd99::/64", "via", "fd77::200", inside=node.namespace)
    return inner


@pytest.mark.parametrize(("address", "visitor"), [(FLOATING, "10.9.9.2"), (FLOATING6, "fd99::2")])
@pytest.mark.short
def test_word_that_a_packet_is_too_big_reaches_the_node_that_sent_it(address, visitor):
    with Lab(3, with_addresses(address)) as lab:
        content, inner, senders = large_file(lab.nodes), tunnelled(lab), set()
        lab.start()
        wait_answering(lab, lab.nodes, address)
        url = f"http://[{address}]/large" if ":" in address else f"http://{address}/large"

        def all_have_sent() -> bool:
            report = "%{size_download} %header{x-served-by}"
            size, sender = run(inner, "curl", "-sS", "-m", "25", "-o", "/dev/null", "-w", report, url).split()
            assert int(size) == len(content)
            senders.add(sender)
            return len(senders) == 3

        lab.wait_until(all_have_sent, "each node has sent the file")
        assert all("mtu 1300" in ip("route", "get", visitor, inside=node.namespace) for node in lab.nodes)


@pytest.mark.parametrize("obstacle", ["switch", "firewall"])
@pytest.mark.short
def test_a_node_that_is_kept_from_answering_says_so_and_gets_no_visitors(obstacle):
    with Lab(3, SHARED) as lab:
        lab.start()
        other, blocked = lab.backups(wait_shared(lab))
        place, family, hook, rule = {
            # A managed switch lets each port send from its own address alone.
            "switch": (lab.switch, "bridge", "prerouting", f'iifname "{blocked.name}" ip saddr {FLOATING} drop'),
            # ufw drops what isn't for one of the machine's own addresses, whichever ports are open.
            "firewall": (blocked.namespace, "ip", "input", f"ct state established accept; ip daddr {FLOATING} drop"),
        }[obstacle]
        run(place, "nft", f"table {family} guard {{ chain c {{ type filter hook {hook} priority 0; {rule}; }}; }}")
        lab.wait_until(lambda: "firewall or the switch" in str(blocked.status().report["sharing"]), "it says so")
        wait_answering(lab, lab.backups(blocked))
        checked = blocked.run_command("check", "--config", blocked.config_path)
        assert "answers them only while it leads: a firewall" in " ".join(checked.stdout.split())
        assert "firewall" not in command(other, "status").stdout
        run(place, "nft", f"delete table {family} guard")
        wait_answering(lab, lab.nodes)


@pytest.mark.short
def test_rules_that_another_program_removes_come_back():
    with Lab(3, SHARED) as lab:
        lab.start()
        flushed, cleared = lab.backups(wait_shared(lab))
        run(flushed.namespace, "nft", "flush ruleset")
        ip("rule", "delete", "priority", "7373", inside=cleared.namespace)
        wait_answering(lab, lab.nodes)
        lab.wait_until(lambda: "were added again" in flushed.log(), "its log says so")


def test_removed_rules_are_noticed_although_a_new_plan_replaces_them():
    with Lab(3, SHARED) as lab:
        lab.start()
        leader = wait_shared(lab)
        flushed, leaving = lab.backups(leader)
        # The plan usually changes before the node's next look at its rules.
        run(flushed.namespace, "nft", "flush ruleset")
        leaving.stop()
        lab.wait_until(lambda: "were added again" in flushed.log(), "its log says so")
        wait_answering(lab, [leader, flushed])
        assert "were added again" not in leader.log()

        run(flushed.namespace, "nft", "flush table ip bramble-share-7373")
        lab.wait_until(lambda: "mark" in run(flushed.namespace, "nft", "list ruleset"), "an emptied table is filled")


def test_all_answer_at_several_addresses_once_all_have_them():
    addresses = (FLOATING, SECOND, FLOATING6)
    with Lab(3, with_addresses(*addresses)) as lab:
        *early, late = lab.nodes
        late.configuration["floating"]["addresses"] = [FLOATING]
        late.configuration["node"]["own"] = ["floating.addresses"]
        lab.start(*early)
        wait_shared(lab, *early)
        lab.start(late)
        lab.wait_until(lambda: "other floating addresses" in str(late.status().report.get("sharing")), "it says so")
        wait_answering(lab, early, SECOND)
        late.stop()
        late.configuration["floating"]["addresses"] = list(addresses)
        late.start()
        for address in addresses:
            wait_answering(lab, lab.nodes, address)


def test_a_node_that_never_shared_leaves_no_routing_rule(single):
    single.start()
    node = single.wait_formed()
    assert node.stop() == 0
    assert "7373" not in ip("rule", inside=node.namespace)


def test_downloads_from_the_leader_do_not_delay_the_other_nodes():
    with Links(2, SHARED) as lab:
        large_file(lab.nodes, 20_000_000)
        lab.start()
        wait_answering(lab, lab.nodes)
        [leader] = lab.holders()
        times = {node.name: [] for node in lab.nodes}
        with children.start(lab.client, "downloads", leader.address, 24, 30, 0) as downloads:
            lab.wait_until(lambda: lab.traffic()[leader.name][0] > 20_000_000, "the leader's link is full")
            for _ in range(60):
                began = time.monotonic()
                answer = lab.http()
                times[answer.headers["x-served-by"]].append(time.monotonic() - began)
            downloads.kill()
        own, [other] = times.pop(leader.name), times.values()
        assert statistics.median(other) < statistics.median(own) / 3
