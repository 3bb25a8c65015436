"""Two linked homes follow one repository in a real Gitea."""

import pytest
from gitea import Gitea
from sources import BUILD, Builds, cluster_of

pytestmark = pytest.mark.deploy


def test_linked_homes_publish_a_commit_once_and_keep_a_rollback_when_the_other_home_takes_over(internet):
    host = internet.add_host("git")
    homes = [internet.add_vps("vps"), internet.add_home("cabin")]
    with (
        Gitea(homes[1], host.namespace, host.address) as gitea,
        cluster_of(homes[0]) as vps,
        cluster_of(homes[1]) as cabin,
    ):
        builds = Builds(gitea.repository("blog"))
        builds.push("one")
        for cluster in (vps, cabin):
            cluster.start()
            cluster.lab.wait_formed()
        internet.link(*homes)
        vps.bramble("source", "add", builds.repository.url, *BUILD)
        for cluster in (vps, cabin):
            cluster.wait_state("live")
        commit = builds.push("two")
        for cluster in (vps, cabin):
            cluster.wait_state("live", commit)
            assert [release.get("subject") for release in cluster.releases()[:2]] == ["Say two", "Say one"]
            assert "Published as release" in cluster.bramble("source", "log")
        assert builds.runs == ["one", "two"]

        working, other = (vps, cabin) if "building commit" in vps.node.log() else (cabin, vps)
        other.bramble("rollback")
        working.wait_state("replaced")
        working.node.kill()
        # An outage shows that the other home polls.
        gitea.stop()
        other.wait_state("unreachable")
        gitea.start()
        other.wait_state("replaced")
        assert other.page() == "one"

        commit = builds.push("three")
        other.wait_state("live", commit)
        working.start()
        working.wait_state("live", commit)
        working.lab.stays_true(lambda: builds.runs == ["one", "two", "three"], "it isn't built again", 10)
        other.bramble("source", "deploy")
        assert builds.runs[3:] == ["three"]
