"""One thread of a daemon stands still, as in a call that the kernel does not finish, and the others go on."""

import pytest

from lab import FLOATING, Lab
from namespace import ip_batch
from sabotage import StandingStill


def says_that_the_kernel_is_late(node):
    return any("takes too long" in warning for warning in node.status().report["warnings"])


@pytest.mark.parametrize("thread", ["bramble-node", "bramble-network"])
def test_a_leader_whose_thread_is_stuck_loses_the_address_to_another(formed, thread):
    lab, leader = formed
    with StandingStill(leader, thread):
        # Nobody but the node thread has leases renewed, and what can't renew them does not lead.
        successor = lab.wait_until(lambda: lab.successor(leader), "another has the address, alone")
        lab.wait_until(lambda: lab.is_served_through(successor), "it serves the page")
    lab.wait_settled()


def test_an_address_that_the_kernel_gives_late_is_there_as_soon_as_it_does():
    with Lab(1) as lab:
        node = lab.nodes[0]
        node.start()
        lab.wait_formed()
        with StandingStill(node, "bramble-network"):
            lab.wait_until(lambda: not lab.holders(), "the lease has ended")
            lab.wait_until(lambda: node.status().states[FLOATING] != "active", "it does not say that it leads")
            lab.wait_until(lambda: says_that_the_kernel_is_late(node), "it says why")
        lab.wait_until(lambda: lab.holders() == [node], "it has the address again", timeout=8)


def test_a_lost_address_is_noticed_although_the_interfaces_cannot_be_listed():
    with Lab(1) as lab:
        node = lab.nodes[0]
        node.start()
        lab.wait_formed()
        with StandingStill(node, "bramble-network"):
            # The node reads both changes at once, and the first one makes it ask for a listing.
            with StandingStill(node, "bramble-node"):
                ip_batch(node.namespace, "address add 192.0.2.1/24 dev eth0", f"address flush dev eth0 to {FLOATING}")
            lab.wait_until(lambda: says_that_the_kernel_is_late(node), "it gives up the address", timeout=20)
