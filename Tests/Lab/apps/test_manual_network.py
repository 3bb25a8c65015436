"""The manual's examples for PostgreSQL and keepalived, on a network with the addresses that they name."""

import os
import sys

from apps.patroni import POSTGRESQL, databases
from lab import Lab
from namespace import ip
from node import PROJECT, toml
from peers import Keepalived

sys.path.append(os.path.join(PROJECT, "Tests", "Manual"))

from blocks import block  # noqa: E402
from pc import Pc  # noqa: E402

ADDRESS = "192.168.1.250"


class HomeLab(Lab):
    """A lab whose machines also have addresses in 192.168.1.0/24 and fd00::/64."""

    def _cable(self, namespace: str, port: str, number: int) -> None:
        super()._cable(namespace, port, number)
        ip("address", "add", f"192.168.1.{number}/24", "dev", "eth0", inside=namespace)
        ip("address", "add", f"fd00::{number}/64", "dev", "eth0", "nodad", inside=namespace)


def test_psql_reaches_the_primary_and_the_other_port_a_replica(tmp_path):
    services = block("add-a-service.md", "8008/primary") + block("databases.md", "8008/replica")
    with HomeLab(3, {"floating": {"addresses": [ADDRESS]}}) as lab, databases(lab) as cluster:
        for node in lab.nodes:
            node.write_configuration(toml(node.configuration) + services)
            node.start(write=False)
        primary = cluster.wait_formed()
        for sql in ("create user app", "create database app owner app"):
            cluster.query(lab.client, primary.address, POSTGRESQL, sql, timeout=120)
        for port, is_replica in ((5432, "f"), (5433, "t")):
            asked = (lab.client, ADDRESS, port, "select pg_is_in_recovery()")
            assert lab.wait_until(lambda asked=asked: cluster.query(*asked), f"port {port} answers") == is_replica
        typed = {"app=> ": "create table notes (words text);", "CREATE TABLE": "\\q"}
        Pc(lab, tmp_path).paste(block("add-a-service.md", "psql"), typed)


def test_keepalived_stands_by_and_takes_over():
    addresses = [ADDRESS, "192.168.1.251", "fe80::250", "fd00::250"]
    with HomeLab(1) as lab:
        (node,), peer = lab.nodes, Keepalived(lab, 12)
        del node.configuration["floating"]
        node.write_configuration(toml(node.configuration) + block("keepalived.md", 'mode = "standard"'))
        node.start(write=False)
        lab.wait_until(lambda: set(node.status().states.values()) == {"active"}, "the node leads")
        assert lab.http("/", address=ADDRESS).status == 200
        peer.file("keepalived.conf", block("keepalived.md", "vrrp_instance"))
        peer.start()
        lab.wait_until(lambda: peer.log().count("Entering BACKUP STATE") >= 2, "keepalived runs")
        lab.stays_true(lambda: not any(map(peer.holds, addresses)), "keepalived accepts the node as leader", seconds=2)
        node.stop()
        lab.wait_until(lambda: all(map(peer.holds, addresses)), "keepalived has all addresses")
        peer.stop()
