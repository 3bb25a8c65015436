"""Nodes of an earlier version agree on which change is the latest."""

import pytest
from harness.cluster_settings import PEAR, SHARED, add_pages, protection, statuses, write_file
from harness.outdated_cards import run_only, wait_work, work
from harness.private_pages import hash_of
from lab import Lab
from node import BRAMBLE_OLD


@pytest.mark.parametrize("author", ["old", "new"])
def test_work_on_an_outdated_card_wins_on_an_old_node_whose_next_change_wins_again(has_cluster_settings, author):
    with Lab(3, SHARED) as lab:
        old, new, outdated = lab.nodes
        old.program = BRAMBLE_OLD
        add_pages(*lab.nodes)
        for node in lab.nodes:
            write_file(node, protection())
        run_only(lab, *lab.nodes)
        work(new, "first", None)
        run_only(lab, old, new)
        for text in ("second", "third", "fourth"):
            work(old if author == "old" else new, text, has_cluster_settings and hash_of(text))
        run_only(lab, outdated)
        work(outdated, "today", has_cluster_settings and PEAR)
        for nodes in ([old, outdated], lab.nodes):
            run_only(lab, *nodes)
            wait_work(lab, "today")
        assert not has_cluster_settings or statuses(lab, login="ann:pear") == {200}
        work(old, "tomorrow", has_cluster_settings and hash_of("tomorrow"))
        wait_work(lab, "tomorrow")
        assert not has_cluster_settings or statuses(lab, login="ann:tomorrow") == {200}
