"""Faults of the nodes, their hardware, the LAN and the floating address."""

import shutil
from pathlib import Path

from conditions.rows import Fault, Steps
from conditions.scene import NO_ANSWER, Scene
from dhcp import Kea
from harness.cluster_settings import make_blank, reload_file
from harness.hardware import Hardware
from harness.hooks import write_hook
from harness.leases import wait_leased
from harness.pairing import one_cluster
from harness.releases import write
from harness.small_disks import on_a_disk_of
from lab import FLOATING, Lab
from namespace import firewall, ip, ip_batch
from strangers import Stranger


def start_with_sensors(scene: Scene) -> Hardware:
    hardware = Hardware(scene.victim)
    scene.start_options[scene.victim] = {"through": hardware.through}
    scene.start()
    return hardware


@Fault("address_conflict", "outage", "settings", visitors=NO_ANSWER)
def nobody_holds_the_address_because_a_device_has_it(scene: Scene) -> Steps:
    scene.start()
    stranger = Stranger(scene.home)
    yield
    stranger.take(FLOATING)

    def is_given_up() -> bool:
        stranger.announce(FLOATING)
        return not scene.home.holders()

    scene.home.wait_until(is_given_up, "no node holds the address")
    yield
    stranger.give_up(FLOATING)


@Fault("mac_conflict", "risk", "settings", delay=8)
def another_cluster_has_the_same_virtual_mac(scene: Scene) -> Steps:
    scene.start(floating={"virtual_mac": True})
    other = scene.enter_context(Lab(1, {"floating": {"virtual_mac": True, "addresses": ["10.77.0.249"]}})).nodes[0]
    other.configuration["cluster"]["port"] = 7473
    other.namespace = Stranger(scene.home).namespace
    ip_batch(other.namespace, "link set lo up", "address add 10.77.0.99/24 dev eth0")
    yield
    other.start()
    yield
    other.stop()


@Fault("no_lease", "outage", "settings", visitors=NO_ANSWER)
def nobody_holds_the_address_because_its_lease_has_ended(scene: Scene) -> Steps:
    server = scene.enter_context(Kea(scene.home, ("10.77.0.100", "10.77.0.100")))
    scene.start(floating={"addresses": ["auto"]})
    address = wait_leased(scene.home)
    scene.visit = lambda: scene.home.http(address=address).status
    yield
    server.stop()
    yield
    server.start()


@Fault("no_node_serves", "outage", "nodes", visitors=NO_ANSWER)
def nobody_holds_the_address_because_all_are_drained(scene: Scene) -> Steps:
    scene.start()
    yield
    for node in scene.home.nodes:
        scene.home.bramble("drain", node.name, "--yes")
    # A client that has cached the MAC address would still get answers.
    ip("neigh", "flush", "all", inside=scene.home.client)
    yield
    for node in scene.home.nodes:
        scene.home.bramble("resume", node.name)


@Fault("node_gone", "risk", "forget", nodes=3, subjects=2, delay=4)
def one_of_three_pis_starts_after_a_power_cut(scene: Scene) -> Steps:
    scene.start()
    yield
    for node in scene.home.nodes:
        node.kill()
    scene.boot(scene.observer)
    yield
    done = scene.observer.run("password", "--admin", typed="a long enough password\n")
    assert done.returncode == 0 and "every node" not in done.stdout + done.stderr, done
    for node in scene.home.nodes[1:]:
        scene.boot(node)


@Fault("join_request", "advice", "admit", delay=15)
def two_new_pis_are_plugged_in_together(scene: Scene) -> Steps:
    scene.start()
    yield
    for node in [scene.home.add_node(), scene.home.add_node()]:
        make_blank(node, has_key=False)
        scene.boot(node)
    scene.wait_equal(lambda: [each["title"] for each in scene.conditions()], ["Two new Pis want to join"], "the titles")
    yield
    scene.press_button("join_request")
    scene.home.wait_until(lambda: one_cluster(scene.home, *scene.home.nodes), "all are one cluster")


@Fault("node_gone", "risk", "forget", alerts=("raised",))
def a_pi_dies_for_good(scene: Scene) -> Steps:
    scene.start()
    yield
    scene.victim.kill()
    yield
    scene.press_button("node_gone")


@Fault("node_gone", "risk", "forget", delay=6)
def one_of_two_cables_is_pulled(scene: Scene) -> Steps:
    scene.start()
    yield
    scene.home.pull(scene.victim)
    yield
    scene.home.replug(scene.victim)


@Fault("node_gone", "risk", "forget", nodes=3, delay=4)
def a_daemon_hangs(scene: Scene) -> Steps:
    scene.start()
    yield
    scene.victim.hang()
    yield
    scene.victim.resume()


@Fault("drained", "advice", "resume")
def a_pi_is_left_drained(scene: Scene) -> Steps:
    scene.start()
    yield
    scene.home.bramble("drain", scene.victim.name)
    yield
    scene.press_button("drained")


@Fault("network_fault", "risk", "nodes", nodes=3)
def a_pi_does_not_hear_another_backup(scene: Scene) -> Steps:
    yield from second_node_is_not_heard(scene, leader=0)


@Fault("network_fault", "risk", "nodes", nodes=3)
def a_pi_does_not_hear_the_leader(scene: Scene) -> Steps:
    yield from second_node_is_not_heard(scene, leader=1)


def second_node_is_not_heard(scene: Scene, leader: int) -> Steps:
    scene.home.nodes[leader].configuration["floating"]["priority"] = 200
    scene.start(floating={"preempt": True})
    scene.wait_equal(scene.home.holders, [scene.home.nodes[leader]], "the leader")
    yield
    peer = scene.home.nodes[1]
    firewall(scene.victim, f"ip saddr {peer.address} udp dport 7373 drop", "meta nfproto ipv6 udp dport 7373 drop")
    yield
    firewall(scene.victim)


@Fault("bad_link", "risk", "identify", nodes=3)
def a_pi_loses_a_tenth_of_its_datagrams(scene: Scene) -> Steps:
    scene.start()
    yield
    firewall(scene.victim, "udp dport 7373 numgen random mod 10 0 drop")
    yield
    firewall(scene.victim)


@Fault("interface_down", "risk", "identify")
def a_tracked_interface_loses_its_link(scene: Scene) -> Steps:
    namespace = scene.victim.namespace
    ip_batch(namespace, "link add eth1 type veth peer name far", "link set eth1 up", "link set far up")
    scene.victim.configuration["floating"]["track_interfaces"] = ["eth1"]
    scene.start(floating={"track_weight": 10})
    yield
    ip("link", "set", "far", "down", inside=namespace)
    yield
    ip("link", "set", "far", "up", inside=namespace)


@Fault("key_problem", "advice", "nodes")
def a_file_has_a_dropped_key(scene: Scene) -> Steps:
    scene.start()
    scene.home.bramble("key", "rotate")
    key = scene.home.bramble("key", "show", "--raw").strip()
    reload_file(scene.observer, cluster={"key": key})
    yield
    scene.home.bramble("key", "drop")
    yield
    reload_file(scene.victim, cluster={"key": key})


@Fault("system_notice", "risk", "identify")
def the_system_leaves_a_notice(scene: Scene) -> Steps:
    scene.start()
    yield
    notice = f"{scene.victim.directory}/run/bramble-notices/resets"
    write(notice, "This Pi keeps resetting.")
    yield
    Path(notice).unlink()


@Fault("hook_failed", "risk", "logs")
def a_hook_fails(scene: Scene) -> Steps:
    hook = write_hook(scene.victim)
    scene.victim.configuration["hooks"] = {"on_leader": [hook], "on_backup": [hook]}
    scene.start()

    def swap_roles() -> None:
        leader = scene.home.wait_formed()
        for command in ("drain", "resume"):
            scene.home.bramble(command, leader.name)

    yield
    write_hook(scene.victim, body="#!/bin/sh\nexit 1\n")
    swap_roles()
    yield
    write_hook(scene.victim)
    swap_roles()
    swap_roles()


@Fault("heat", "risk", "identify", timeout=240)
def a_pi_is_too_hot(scene: Scene) -> Steps:
    hardware = start_with_sensors(scene)
    yield
    hardware.set(temperature=86000)
    yield
    hardware.set(temperature=50000)


@Fault("card_failing", "risk", "drain")
def a_card_has_errors(scene: Scene) -> Steps:
    hardware = start_with_sensors(scene)
    yield
    hardware.set(card_errors=3)
    yield
    hardware.set(card_errors=0)


@Fault("card_full", "risk", "sites")
def a_card_fills_up(scene: Scene) -> Steps:
    scene.start_options[scene.victim] = {"through": on_a_disk_of(scene.victim, "64m")}
    scene.start()
    yield
    scene.filler().write_bytes(bytes(shutil.disk_usage(scene.filler().parent).free - (1 << 20)))
    yield
    scene.filler().unlink()
