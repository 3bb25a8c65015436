"""A node that is new, wiped or was left out of a change becomes the same as the others."""

import pytest
from dhcp import Dnsmasq
from harness.cluster_settings import (
    SHARED,
    add_pages,
    admit,
    cluster,
    make_blank,
    protection,
    reload_file,
    status_at,
    statuses,
    wait_private,
    wait_well,
    write_file,
)
from harness.issuer import DIRECTORY, Issuer
from harness.programs import SETTINGS as APP
from harness.programs import Program, ask
from harness.public_names import NAME, start_one, wait_shown
from harness.sharing import wait_answering, wait_shared
from lab import FLOATING, Lab


def test_a_blank_node_that_is_admitted_takes_over_at_the_fixed_address():
    with cluster(nodes=2) as lab, Dnsmasq(lab):
        leader = wait_shared(lab)
        (other,) = lab.backups(leader)
        new = lab.add_node()
        make_blank(new, has_key=False)
        new.start()
        admit(lab, leader, new)
        wait_shared(lab)
        wait_well(lab)
        assert list(new.status().states) == [FLOATING]

        # So that it is the new one that takes over.
        assert other.stop() == 0
        leader = wait_shared(lab, leader, new)
        assert leader is not new
        lab.pull(leader)
        wait_answering(lab, [new])
        assert set(lab.addresses_on(new)) == {new.address, new.address6, FLOATING}, "it has no address from DHCP"
        assert new.status().report["floating"][0]["holder_name"] == new.name

        lab.replug(leader)
        other.start()
        wait_shared(lab)
        wait_answering(lab, lab.nodes)
        wait_well(lab)


@pytest.mark.promise(11)
def test_private_pages_stay_private_when_each_node_is_wiped_in_turn():
    with cluster(protection()) as lab:
        for node in lab.nodes:
            node.kill()
            make_blank(node)
            node.start()
            wait_private(node)
            lab.wait_until(lambda node=node: status_at(node, login="ann:plum") == 200, "it has the site")
            wait_shared(lab)
        assert statuses(lab) == {401} and statuses(lab, login="ann:plum") == {200}
        wait_answering(lab, lab.nodes)

        # No file has the section any more.
        for node in lab.nodes:
            node.kill()
        lab.start()
        for node in lab.nodes:
            wait_private(node)


@pytest.mark.parametrize("when", ["running", pytest.param("off", marks=pytest.mark.slow)])
def test_a_node_whose_file_was_forgotten_has_the_private_page_the_app_and_the_certificate(when):
    with Lab(3, SHARED) as lab:
        issuer = Issuer(lab, PEBBLE_VA_NOSLEEP="1")
        issuer.lead(NAME, FLOATING)
        add_pages(*lab.nodes)
        programs = [Program(node) for node in lab.nodes]
        for node in lab.nodes:
            write_file(node)
            start_one(node, issuer)
        wait_shared(lab)
        *edited, forgotten = lab.nodes
        assert statuses(lab) == {200} and statuses(lab, "/guestbook/") == {404}

        if when == "off":
            assert forgotten.stop() == 0
        for node in edited:
            reload_file(node, protection() + APP, https={"names": [NAME], "issuer": DIRECTORY})
        lab.wait_until(lambda: statuses(lab) == {401}, "the page is private")
        if when == "off":
            start_one(forgotten, issuer)
            wait_private(forgotten)

        lab.wait_until(lambda: statuses(lab, "/guestbook/") == {200}, "all have the app")
        assert ask(lab, address=forgotten.address)["path"]
        for node in lab.nodes:
            wait_shown(issuer, node, NAME)
        for program in programs:
            program.kill()
