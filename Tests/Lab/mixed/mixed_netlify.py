"""A node of an earlier version follows the rules that this one makes of netlify.toml."""

import pytest
from backups.restoring import command, publish
from harness.cluster_settings import status_at, statuses
from harness.netlify import IN_FORCE, PAGES, RULES, answers
from lab import Lab
from node import BRAMBLE_OLD


def test_a_stored_file_is_offered_and_both_versions_follow_its_rules(has_cluster_settings):
    if not has_cluster_settings:
        pytest.skip("the earlier version may ignore Basic-Auth")
    with Lab(2) as lab:
        old, new = lab.nodes
        old.program = BRAMBLE_OLD
        lab.start()
        lab.wait_formed()
        publish(old, PAGES | {"netlify.toml": RULES})
        lab.wait_until(lambda: "netlify_rules" in str(new.status().report["conditions"]), "the rules are offered")
        assert answers(new) == [404, 200, 404, 404]
        command(new, "publish", "--netlify-rules")
        lab.wait_until(lambda: answers(old) == answers(new) == IN_FORCE, "both follow the rules")
        assert status_at(old, "/members/", "ann:plum") == 200
        publish(new, PAGES | {"netlify.toml": RULES.replace("ann:plum", "plum")})
        lab.wait_until(lambda: statuses(lab, "/members/", "ann:plum") == {401}, "a broken password closes the pages")
        assert statuses(lab, "/members/", "(closed)") == {401} and statuses(lab, "/") == {200}
