"""The settings of a cluster that is updated from a version without cluster settings. `make test-mixed` runs these."""

import re
import shlex

import pytest
from harness.cluster_settings import (
    PRIVATE,
    SHARED,
    add_pages,
    config,
    listing,
    make_blank,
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
from harness.releases import all_serve, publish
from harness.sharing import wait_answering, wait_shared
from lab import Lab
from node import BRAMBLE, BRAMBLE_OLD


@pytest.fixture
def old(before_cluster_settings):
    """Three nodes of the earlier version that have not started."""
    with Lab(3, SHARED) as lab:
        add_pages(*lab.nodes)
        for node in lab.nodes:
            node.program = BRAMBLE_OLD
            write_file(node, protection())
        yield lab


def start(lab):
    for node in lab.nodes:
        node.start(write=False)
    wait_shared(lab)


def update(node):
    assert node.stop() == 0
    node.program = BRAMBLE
    node.start(write=False)
    wait_private(node)
    wait_shared(node.lab)


def test_files_that_agree_and_a_value_that_only_one_has_become_the_clusters(old):
    for node in old.nodes:
        write_file(node, protection(), http={"idle_timeout": "30s"}, site={"listings": node is old.nodes[1]})
    start(old)
    assert listing(old) == [False, True, False]
    for node in old.nodes:
        update(node)
        assert statuses(old) == {401} and statuses(old, login="ann:plum") == {200}
    wait_value(old, "http.idle_timeout", '"30s"')
    old.wait_until(lambda: all(listing(old)), "all have the one value that isn't the default")
    wait_well(old)


def test_in_a_conflict_each_node_keeps_its_value_until_the_command_from_the_status_decides(old):
    own = ['"31s"', '"32s"', '"33s"']
    for node, value in zip(old.nodes, own, strict=True):
        write_file(node, protection(), http={"idle_timeout": value.strip('"')})
    start(old)
    for node in old.nodes:
        update(node)
    first = old.nodes[0]
    # The conflict outlasts a restart.
    update(first)
    for node in old.nodes:
        wait_warning(node, "different values for http.idle_timeout")
    assert [values(node)["http.idle_timeout"] for node in old.nodes] == own

    (command,) = re.findall(r"`bramble (config set [^`]*)`", warnings(first))
    assert run(first, *shlex.split(command.replace("VALUE", "31s"))).returncode == 0
    assert [values(node)["http.idle_timeout"] for node in old.nodes] == ['"31s"'] * 3
    wait_well(old)


def test_the_status_says_what_an_old_node_lacks(old):
    start(old)
    first, second, last = old.nodes
    update(first)
    update(second)
    wait_well(old, first, second)

    assert last.name in config(first, "set", "site.listings", "true")
    assert listing(old) == [True, True, False]
    wait_warning(second, f"An older version of Bramble runs on {last.name}")
    assert "site.listings" in warnings(second)

    reload_file(first, protection() + protection("/papers"))
    wait_warning(second, f"The private pages on {last.name} aren't the same")

    update(last)
    assert statuses(old, "/papers/") == {401} and statuses(old, "/papers/", "ann:plum") == {200}
    wait_well(old)


@pytest.mark.parametrize("how", ["reload", "apply"])
def test_a_new_node_without_the_private_pages_serves_nothing_until_it_gets_the_old_file(old, how):
    start(old)
    publish(old.nodes[0], "the site")
    all_serve(old, "the site")
    *others, new = old.nodes
    file = dict(new.configuration)
    assert new.stop() == 0
    make_blank(new)
    new.program = BRAMBLE
    new.start()

    def serves_nothing():
        return status_at(new, PRIVATE) in (0, 503) and status_at(new, "/") in (0, 503)

    def needs_the_file():
        assert status_at(new, PRIVATE) != 200
        return "needs the old bramble.toml" in warnings(new)

    old.wait_until(needs_the_file, "it says what it needs")
    wait_answering(old, others)
    number = others[0].status().report["site"]["number"]
    old.wait_until(lambda: new.status().report["site"].get("number") == number, "it has the site")
    old.stays_true(serves_nothing, "it serves nothing", seconds=2)

    for node in others:
        assert node.stop() == 0
    old.stays_true(serves_nothing, "nor when it is alone", seconds=3)
    new.kill()
    new.start()
    old.wait_until(needs_the_file, "it still says so after a restart")
    old.stays_true(serves_nothing, "and serves nothing", seconds=2)

    if how == "reload":
        new.configuration = file
        reload_file(new, protection())
    else:
        config(new, "apply", others[0].config_path)
    wait_private(new)
    assert status_at(new, login="ann:plum") == 200
    old.wait_until(lambda: old.http("/").body == b"the site", "it serves at the floating address")


def test_a_path_and_a_user_that_were_stored_with_a_blank_work_after_the_update(single):
    node = single.nodes[0]
    add_pages(node)
    write_file(node, protection("/private ").replace("ann", '"Ann "'))
    node.program = BRAMBLE_OLD
    node.start(write=False)
    single.wait_formed()
    assert node.stop() == 0
    node.program = BRAMBLE
    node.start(write=False)
    wait_private(node)
    assert status_at(node, login="Ann:plum") == 200
    config(node, "unset", "protect./private")
    assert status_at(node) == 200
