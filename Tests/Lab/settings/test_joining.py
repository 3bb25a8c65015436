"""Whoever joins takes the cluster's settings. Its own go to the history."""

import pytest
from harness.cluster_settings import (
    SHARED,
    add_pages,
    admit,
    cluster,
    config,
    listing,
    protection,
    statuses,
    values,
    wait_private,
    write_file,
)
from harness.commands import ask
from harness.pairing import KEYLESS, close, one_cluster, pairing
from harness.sharing import wait_shared
from lab import FLOATING, Lab

OTHER = {"addresses": ["10.77.0.251"], "router_id": 61}


@pytest.mark.short
def test_a_node_that_is_admitted_takes_the_settings_and_admit_warns_of_its_private_page():
    with cluster(protection(), nodes=2) as lab:
        member = lab.nodes[0]
        before = values(member)
        new = lab.add_node(KEYLESS)
        add_pages(new)
        write_file(new, protection("/papers"), floating=OTHER, http={"idle_timeout": "33s"})
        new.start(write=False)

        said = admit(lab, member, new)
        assert "public now" in said and "/papers" in said, said
        wait_private(new)
        wait_shared(lab)
        assert [values(node) for node in lab.nodes] == [before] * 3
        assert list(new.status().states) == [FLOATING]
        assert statuses(lab, "/papers/one.txt") == {200}
        lab.wait_until(lambda: "33s" in config(member, "history"), "its own settings are in the history")
        assert "/papers" in config(member, "history")


def test_a_cluster_that_joins_another_takes_its_settings():
    with Lab(4, SHARED | KEYLESS) as lab:
        add_pages(*lab.nodes)
        hosts, guests = lab.nodes[:2], lab.nodes[2:]
        for node in guests:
            node.configuration["floating"] |= OTHER
        for pair in (hosts, guests):
            lab.start(*pair)
            lab.wait_until(lambda pair=pair: one_cluster(lab, *pair), "two are a cluster")
            close(lab, *pair)
        config(hosts[0], "set", "http.idle_timeout", "31s")
        before = values(hosts[0])
        # More changes, and later ones, must not win.
        for path, value in (("http.idle_timeout", "32s"), ("http.idle_timeout", "33s"), ("site.listings", "true")):
            config(guests[1], "set", path, value)

        assert ask(guests[0], "pair", "join", pairing(hosts[0])["fingerprint"]).returncode == 0
        assert "private" not in admit(lab, hosts[0], guests[0])
        wait_shared(lab)
        lab.wait_until(lambda: [values(node) for node in lab.nodes] == [before] * 4, "all have the hosts' settings")
        assert not any(listing(lab))
        lab.wait_until(lambda: not lab.holders(OTHER["addresses"][0]), "the guests' address is gone")
        lab.wait_until(lambda: "33s" in config(hosts[1], "history"), "their settings are in the history")

        for node in lab.nodes:
            node.kill()
        lab.start()
        wait_shared(lab)
        assert [values(node) for node in lab.nodes] == [before] * 4
