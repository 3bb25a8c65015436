"""The cluster's name on the LAN: `bramble.local` leads to the floating address, wherever that is."""

import os
import shutil
import signal

import pytest

from harness.commands import command
from lab import FLOATING, new_key
from multicast import NAME, Named, client, stranger

OTHER = "10.77.0.251"
FLOATING6 = "fd77::250"


@pytest.fixture
def named():
    """Three nodes that are one cluster, with an Avahi each; and the leader, which alone says the name."""
    with Named() as made:
        made.lab.start()
        leader = made.lab.wait_formed()
        made.says_only(leader)
        yield made, leader


def active(nodes, address: str = FLOATING):
    """The one of these nodes that is Active."""
    return next((node for node in nodes if node.status().states.get(address) == "active"), None)


def mdns(node) -> dict:
    """What a node says of the name."""
    return node.status().report["mdns"]


@pytest.mark.short
def test_the_holder_says_the_name_and_each_node_keeps_its_own(named):
    made, leader = named
    lab = made.lab
    made.add(client(lab), "client")
    lab.wait_until(lambda: made.avahi["client"].resolve(NAME) == FLOATING, "a program on the client finds the address")
    lab.wait_until(lambda: made.avahi["client"].resolve(NAME, 6) == f"::ffff:{FLOATING}",
                   "one that asks for an IPv6 address, too, need not wait until nobody has answered")
    assert mdns(leader) == {"name": NAME, "state": "published", "addresses": [FLOATING]}
    for node in lab.backups(leader):
        lab.wait_until(lambda: mdns(node) == {"name": NAME, "state": "watching", "addresses": [FLOATING]},
                       "the others know where it leads")
    shown = leader.run_command("status", "--socket", leader.socket_path).stdout
    assert f"name         {NAME} leads to {FLOATING}, published by this node" in shown
    for node in lab.nodes:
        lab.wait_until(lambda: made.names.ask(f"{node.name}.local") == {(node.address, node.address)},
                       "a node has its own name, with its own address alone")
    for name, kind, says in (("_http._tcp.local", "PTR", "bramble._http._tcp.local"), ("bramble._http._tcp.local", "SRV", f"{NAME}:80")):
        lab.wait_until(lambda: made.names.ask(name, kind) == {(says, leader.address)}, f"the holder alone says the {kind} of its website")
    made.nobody_was_renamed()


@pytest.mark.parametrize("how", ["kill", "hang", "drain", "stop"])
def test_the_name_moves_with_the_address(named, how):
    made, leader = named
    lab = made.lab
    if how == "drain":
        assert command(leader, "drain", "--no-wait").returncode == 0
    else:
        getattr(leader, how)()
    others = lab.backups(leader)
    new = lab.wait_until(lambda: active(others), "another leads")
    lab.wait_until(lambda: new.address in made.names.speakers(), "the new holder says the name")
    lab.wait_until(lambda: made.names.addresses() == {FLOATING}, "which leads where it led")
    if how == "hang":
        # Avahi of the hung node does not know of it, and what it says is true.
        leader.resume()
    made.says_only(new)
    made.nobody_was_renamed()


def test_a_split_that_heals_renames_nobody(named):
    made, leader = named
    lab = made.lab
    lab.blackhole(leader)
    others = lab.backups(leader)
    new = lab.wait_until(lambda: active(others), "the others have a leader of their own")
    made.says_only(new)
    assert mdns(leader)["state"] == "published"
    lab.unblackhole(leader)
    holder = lab.wait_formed()
    made.says_only(holder)
    made.nobody_was_renamed()
    for node in lab.nodes:
        assert mdns(node)["state"] in ("published", "watching")
        assert "another device" not in node.log()


@pytest.fixture
def unstarted():
    """Three nodes that are not started, with an Avahi each that runs."""
    with Named() as made:
        yield made


def test_a_stranger_keeps_the_name_and_the_site_is_served(unstarted):
    made, lab = unstarted, unstarted.lab
    other = stranger(lab, 99)
    its = made.add(other, "bramble")
    lab.wait_until(lambda: made.names.addresses() == {"10.77.0.99"}, "the stranger has the name")
    lab.start()
    leader = lab.wait_formed()
    lab.wait_until(lambda: mdns(leader)["state"] == "taken", "the leader sees that")
    assert "10.77.0.99" in mdns(leader)["addresses"]
    assert "10.77.0.99" in leader.run_command("status", "--socket", leader.socket_path).stdout
    # An answer may come late on a busy machine; another one may not come at all.
    lab.stays_true(lambda: made.names.addresses() <= {"10.77.0.99"}, "the stranger keeps it", seconds=3)
    assert not its.was_renamed
    assert lab.is_served_through(leader)
    assert leader.log().count("is already called bramble.local") == 1
    its.daemon.terminate()
    its.daemon.wait()
    made.says_only(leader)
    its.start_daemon()
    lab.wait_until(lambda: "conflict, retrying with bramble-2" in its.output(), "now the stranger finds the name taken")
    made.says_only(leader)


def test_two_clusters_of_one_name_do_not_take_turns(unstarted):
    made, lab = unstarted, unstarted.lab
    first, *rest = lab.nodes
    first.configuration["cluster"]["key"] = new_key()
    first.configuration["floating"]["addresses"] = [OTHER]
    lab.start()

    def settled():
        said = made.names.addresses()
        states = sorted(mdns(node)["state"] for node in lab.nodes)
        return said if len(said) == 1 and states in (["published", "taken", "taken"], ["published", "taken", "watching"]) else None

    # Each time they meet, both wait for twice as long.
    said = lab.wait_until(settled, "one of the clusters has the name", timeout=180)
    lab.stays_true(lambda: made.names.addresses() <= said, "it keeps it", seconds=5)
    for node in lab.nodes:
        # Each round is half as likely as the one before.
        assert node.log().count("published by this node") <= 5, "they agreed soon"
    owner = first if said == {OTHER} else next(node for node in rest if mdns(node)["state"] == "published")
    if owner is not first:
        for node in rest:
            node.stop()
    else:
        first.stop()
    made.lab.wait_until(lambda: made.names.addresses() == {FLOATING, OTHER} - said, "the other has it when that is gone")
    made.nobody_was_renamed()


def test_avahi_and_the_bus_come_late_end_and_come_again():
    with Named(2, start=False) as made:
        lab = made.lab
        lab.start()
        leader = lab.wait_formed()
        its = made.avahi[leader.name]
        assert mdns(leader)["state"] == "unavailable" and "bus" in mdns(leader)["problem"]
        lab.wait_until(lambda: not leader.status().report["warnings"], "there is no warning")
        assert lab.is_served_through(leader)
        its.start_bus()
        lab.wait_until(lambda: "avahi-daemon isn't running" in mdns(leader).get("problem", ""), "the bus alone is not enough")
        its.start_daemon()
        made.says_only(leader)
        its.kill(its.daemon)
        lab.wait_until(lambda: mdns(leader)["state"] == "unavailable", "its end is noticed")
        its.start_daemon()
        made.says_only(leader)
        its.kill(its.daemon)
        its.kill(its.bus)
        lab.wait_until(lambda: mdns(leader)["state"] == "unavailable", "the end of the bus is noticed")
        its.start_bus()
        its.start_daemon()
        made.says_only(leader)
        assert lab.holders() == [leader], "all of that moved nothing"


def test_an_avahi_that_hangs_holds_nothing_up(named):
    made, leader = named
    lab = made.lab
    its = made.avahi[leader.name]
    its.daemon.send_signal(signal.SIGSTOP)
    assert command(leader, "drain", "--no-wait").returncode == 0
    new = lab.wait_until(lambda: active(lab.backups(leader)), "another leads")
    lab.wait_until(lambda: mdns(leader)["state"] == "unavailable", "it is said")
    assert leader.stop() == 0, "the daemon does not hang with it"
    its.daemon.send_signal(signal.SIGCONT)
    made.says_only(new)
    made.nobody_was_renamed()


def test_a_machine_that_has_the_name_itself_keeps_it():
    with Named(1) as made:
        lab, node = made.lab, made.lab.nodes[0]
        node.configuration["floating"]["mdns"] = node.name
        node.start()
        lab.wait_formed()
        lab.wait_until(lambda: mdns(node)["state"] == "taken", "it sees that")
        lab.stays_true(lambda: made.names.addresses("n1.local") <= {node.address}, "the name leads where it led", seconds=2)
        lab.wait_until(lambda: made.names.addresses("n1.local") == {node.address}, "it still does")
        assert not made.avahi["n1"].was_renamed


def test_the_name_can_be_changed_and_left_out_by_a_reload():
    with Named(2) as made:
        lab = made.lab

        def choose(name: str) -> None:
            for node in lab.nodes:
                node.configuration["floating"]["mdns"] = name
                node.write_configuration()
                node.reload()

        choose("Site-2")
        lab.start()
        leader = lab.wait_formed()
        lab.wait_until(lambda: made.names.ask("site-2.local") == {(FLOATING, leader.address)}, "the name is another")
        assert not made.names.ask(NAME)
        choose("off")
        lab.wait_until(lambda: not made.names.ask("site-2.local"), "nobody says it")
        lab.wait_until(lambda: "mdns" not in leader.status().report, "nor does the status")
        choose("bramble")
        made.says_only(leader)
        lab.wait_until(lambda: {mdns(node)["name"] for node in lab.nodes} == {NAME}, "all know it")
        assert "(needs a restart)" not in leader.log()
        assert lab.holders() == [leader], "all of that moved nothing"


def test_several_addresses_on_several_nodes_are_one_name():
    with Named(2, addresses=[FLOATING, OTHER, FLOATING6]) as made:
        lab = made.lab
        lab.start()
        def spread() -> dict | None:
            """Who has each, once both have some and none is on its way from the one to the other."""
            holders = {address: lab.holders(address) for address in (FLOATING, OTHER, FLOATING6)}
            if any(len(nodes) != 1 for nodes in holders.values()):
                return None
            return {address: nodes[0] for address, nodes in holders.items()} if len({nodes[0].name for nodes in holders.values()}) == 2 else None

        # A node that was too slow to take one over is asked again after five minutes.
        holder = lab.wait_until(spread, "the addresses are spread", timeout=330)
        lab.wait_until(
            lambda: made.names.ask(NAME) == {(address, holder[address].address) for address in (FLOATING, OTHER)},
            "each says its own")
        lab.wait_until(lambda: made.names.ask(NAME, "AAAA") == {(FLOATING6, holder[FLOATING6].address)}, "IPv6, too")
        gone = holder[OTHER]
        gone.kill()
        left = lab.backups(gone)[0]
        made.says_only(left, FLOATING, OTHER)
        made.says_only(left, FLOATING6, kind="AAAA")
        gone.start()
        # What it is given back may be the IPv6 address alone.
        lab.wait_until(
            lambda: made.names.speakers() | made.names.speakers(kind="AAAA") == {node.address for node in lab.nodes},
            "they are spread again")
        lab.wait_until(lambda: made.names.addresses() == {FLOATING, OTHER}, "each is said still")
        made.nobody_was_renamed()


@pytest.mark.parametrize("address", [FLOATING, FLOATING6])
def test_an_interface_with_a_virtual_mac_address_says_nothing(address):
    kind = "AAAA" if ":" in address else "A"
    with Named(2, addresses=[address], virtual_mac=True) as made:
        lab = made.lab
        lab.start()
        leader = lab.wait_until(lambda: active(lab.nodes, address), "somebody leads")
        made.says_only(leader, address, kind=kind)
        lab.wait_until(lambda: lab.is_served_through(leader, address), "it serves there")
        leader.kill()
        new = lab.wait_until(lambda: active(lab.backups(leader), address), "another leads")
        made.says_only(new, address, kind=kind)
        lab.wait_until(lambda: lab.is_served_through(new, address), "it serves there")
        made.nobody_was_renamed()


def test_check_says_whether_there_is_an_avahi():
    with Named(1, start=False) as made:
        node = made.lab.nodes[0]
        node.write_configuration()
        check = ("check", "--config", node.config_path)
        asked = node.run_command(*check)
        assert "name: this node can't publish bramble.local: can't reach the system's message bus" in asked.stdout
        assert asked.returncode == 0, "the site needs no name"
        its = made.avahi[node.name]
        its.start_bus()
        assert "avahi-daemon isn't running" in node.run_command(*check).stdout
        its.start_daemon()
        made.lab.wait_until(
            lambda: "name: bramble.local, published by avahi-daemon" in node.run_command(*check).stdout, "it is found")


def test_an_ordinary_user_with_the_rights_of_the_unit_may_publish():
    with Named(1) as made:
        lab, node = made.lab, made.lab.nodes[0]
        os.chmod(lab.directory, 0o711)
        shutil.chown(node.directory, "nobody", "nogroup")
        rights = "+net_admin,+net_raw,+net_bind_service,+sys_nice,+ipc_lock"
        node.start(through=("setpriv", "--reuid", "nobody", "--regid", "nogroup", "--clear-groups", "--inh-caps", rights,
                            "--ambient-caps", rights, "--no-new-privs"))
        lab.wait_formed()
        made.says_only(node)
