"""The latest change wins, whichever card it was made on and in whichever order the Pis start."""

import re

import pytest
from harness.cluster_settings import PEAR, PLUM, cluster, config, protection, statuses, wait_well
from harness.linked_sites import ANN, BLOG, linked
from harness.outdated_cards import run_only, wait_work, work
from harness.private_pages import hash_of
from harness.releases import all_serve, run


def offers(node):
    """The commands that the conflicts name."""
    found = [each for each in node.status().report["conditions"] if each["code"].endswith("_conflict")]
    return sorted(re.search("`bramble (.*)`", each["details"])[1].split() for each in found)


@pytest.mark.promise(3)
def test_work_on_an_outdated_card_stays_and_the_rest_is_offered():
    with cluster(protection(), nodes=2) as lab:
        busy, outdated = lab.nodes
        work(busy, "first", None)
        run_only(lab, busy)
        for text in ("second", "third"):
            work(busy, text, hash_of(text))
        assert run(busy, "sites", "remove", BLOG) == 0
        run_only(lab, outdated)
        work(outdated, "today", PEAR)
        run_only(lab, *lab.nodes)
        wait_work(lab, "today")
        wait_well(lab)
        assert (statuses(lab, login="ann:pear"), statuses(lab, login="ann:third")) == ({200}, {401})

        lab.wait_until(lambda: [words[0] for words in offers(busy)] == ["config", "rollback", "sites"], "it offers")
        assert [run(busy, *words) for words in offers(busy)] == [0, 0, 0]
        all_serve(lab, "third")
        assert statuses(lab, login="ann:third") == {200}
        lab.wait_until(lambda: not offers(busy) and not offers(outdated), "all is decided")


@pytest.mark.parametrize("place", ["other home", "outdated card"])
def test_the_start_order_takes_no_home_back(internet, place):
    other, home = linked(internet, nodes=2)
    busy, outdated = home.nodes
    config(busy, "set", ANN, PLUM)
    run_only(home, busy)
    for text in ("second", "third", "fourth"):
        work(busy, text, hash_of(text))
    wait_work(other, "fourth")
    run_only(home)
    if place == "other home":
        work(other.nodes[0], "today", PEAR)
        run_only(home, outdated)
    else:
        run_only(other)
        run_only(home, outdated)
        work(outdated, "today", PEAR)
        run_only(other, *other.nodes)
    for nodes in ([outdated], home.nodes):
        run_only(home, *nodes)
        for each in (home, other):
            wait_work(each, "today")
    assert statuses(home, login="ann:pear") == statuses(other, login="ann:pear") == {200}
    assert bool(offers(other.nodes[0])) == (place == "outdated card")
