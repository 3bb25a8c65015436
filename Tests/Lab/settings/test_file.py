"""bramble.toml is an input: what has changed in it goes to all nodes, and an old or blank one takes nothing away."""

import re

import pytest
from harness.cluster_settings import (
    cluster,
    config,
    history,
    listing,
    make_blank,
    no_request_fails,
    protection,
    reload_file,
    run,
    status_at,
    statuses,
    values,
    wait_private,
    wait_value,
    wait_warning,
    wait_well,
    warnings,
    write_file,
)
from harness.floating import RATE
from harness.sharing import wait_shared
from lab import FLOATING

LISTINGS = {"listings": True}


@pytest.mark.short
def test_an_edit_goes_to_all_nodes_and_a_removed_line_goes_back_to_the_default():
    with cluster() as lab:
        first, second, third = lab.nodes
        reload_file(first, site=LISTINGS)
        lab.wait_until(lambda: all(listing(lab)), "all list folders")
        assert history(third)[0]["node"] == first.name

        # A file that hasn't changed says nothing, and one that has says only what has changed.
        second.reload()
        reload_file(third, http={"idle_timeout": "30s"})
        wait_value(lab, "http.idle_timeout", '"30s"')
        assert all(listing(lab))

        reload_file(first)
        lab.wait_until(lambda: not any(listing(lab)), "none lists folders")

        # A card that is edited in a PC.
        assert second.stop() == 0
        write_file(second, protection(), site=LISTINGS)
        second.start(write=False)
        wait_private(second)
        lab.wait_until(lambda: all(listing(lab)) and statuses(lab) == {401}, "all have the edit")

        # A script that writes the same file to all.
        count = len(history(first))
        for node in lab.nodes:
            reload_file(node, protection(), site=LISTINGS, http={"idle_timeout": "45s"})
        wait_value(lab, "http.idle_timeout", '"45s"')
        wait_well(lab)
        assert all(listing(lab)) and statuses(lab, login="ann:plum") == {200}
        assert len(history(first)) <= count + len(lab.nodes)
        for node in lab.nodes:
            assert "out of date" not in run(node, "check").stdout


def test_a_file_that_is_cut_off_opens_nothing_and_keeps_the_address_until_a_person_confirms():
    with cluster(protection(), nodes=2) as lab:
        first, second = lab.nodes
        reload_file(first)
        wait_warning(first, "bramble config confirm")
        assert "/private" in warnings(first) and run(first, "status").returncode != 0
        assert statuses(lab) == {401}
        assert first.stop() == 0
        first.start(write=False)
        wait_private(first)
        wait_warning(first, "bramble config confirm")

        # The lines come back.
        reload_file(first, protection())
        wait_well(lab)

        reload_file(first)
        wait_warning(first, "bramble config confirm")
        assert "/private" in config(first, "confirm")
        assert statuses(lab) == {200}
        wait_well(lab)

        del second.configuration["floating"]["addresses"]
        reload_file(second, protection())
        wait_warning(second, "floating.addresses")
        assert statuses(lab) == {200}, "its unchanged section doesn't bring the protection back"
        assert [list(node.status().states) for node in lab.nodes] == [[FLOATING]] * 2
        assert lab.http("/").status == 200


def test_an_old_file_takes_nothing_away_and_its_lines_are_named():
    with cluster(nodes=2) as lab:
        first, returner = lab.nodes
        reload_file(returner, http={"idle_timeout": "20s", "request_timeout": "20s"})
        wait_value(lab, "http.idle_timeout", '"20s"')
        assert returner.stop() == 0
        config(first, "set", "http.idle_timeout", "30s")
        config(first, "unset", "http.request_timeout")
        config(first, "set", "site.listings", "true")
        expected = values(first)

        returner.start(write=False)
        joiner = lab.add_node()
        make_blank(joiner)
        # The last of these is the only one that the cluster has never set.
        old = {"idle_timeout": "20s", "request_timeout": "20s", "upload_timeout": "20s"}
        write_file(joiner, http=old, site={"listings": False})
        joiner.start(write=False)
        wait_shared(lab)
        wait_value(lab, "http.upload_timeout", '"20s"')
        for node in lab.nodes:
            assert values(node) == expected | {"http.upload_timeout": '"20s"'}
        assert all(listing(lab))

        with open(returner.config_path, encoding="utf-8") as file:
            line = file.read().splitlines().index('idle_timeout = "20s"') + 1
        for said in (" ".join(run(returner, "check").stdout.split()), config(returner, "show")):
            assert re.search(rf'bramble\.toml:{line}\b.{{0,40}}idle_timeout.{{0,20}}out of date.{{0,30}}"30s"', said)
            assert said.count("is out of date") == 2, said
        assert "out of date" not in config(first, "show")


def test_a_setting_that_a_node_owns_stays_there():
    with cluster(nodes=2) as lab:
        first, second = lab.nodes
        reload_file(first, node={"own": ["site.listings"]}, site=LISTINGS)
        lab.wait_until(lambda: listing(lab) == [True, False], "only the first lists folders")
        assert "site.listings" not in values(second)

        reload_file(first, node={"own": ["site.listings"]})
        lab.wait_until(lambda: listing(lab) == [False, False], "none does")
        config(second, "set", "site.listings", "true")
        assert listing(lab) == [False, True]
        assert "own" in config(first, "show", "--all")

        reload_file(first)
        lab.wait_until(lambda: all(listing(lab)), "the first has the cluster's value")


def test_the_daemons_restart_one_at_a_time_and_no_request_fails():
    with cluster() as lab:
        pids = [node.pid for node in lab.nodes]
        names = [f"renamed-{node.name}" for node in lab.nodes]

        def restarted() -> bool:
            # Twice, because one may finish and the next begin between two requests.
            away = [node for node in lab.nodes if status_at(node, "/") != 200]
            away = [node for node in away if status_at(node, "/") != 200]
            assert len(away) <= 1, lab.describe()
            return all(node.status().alive == names for node in lab.nodes)

        with no_request_fails(lab, RATE):
            for node, name in zip(lab.nodes, names, strict=True):
                node.name = node.configuration["node"]["name"] = name
                reload_file(node)
            lab.wait_until(restarted, "all run under their new names")
            wait_shared(lab)
        assert [node.pid for node in lab.nodes if node.running] == pids
