"""Two linked homes follow one repository in a real Gitea."""

from deploy.mirrors import add, wait_state
from deploy.sources import BUILD, Builds, cluster_of
from harness.alert_services import inline_table, stand_ins
from harness.garage import error, garage
from harness.gitea import Gitea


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


def test_a_failed_build_and_a_failed_mirror_each_give_one_alert_for_all_homes(internet):
    host = internet.add_host("provider")
    homes = [internet.add_vps("vps"), internet.add_home("cabin")]
    with (
        Gitea(homes[1], host.namespace, host.address) as gitea,
        garage(homes[1], host.namespace, host.address) as bucket,
        stand_ins(host.namespace, host.address) as services,
        cluster_of(homes[0]) as vps,
        cluster_of(homes[1]) as cabin,
    ):
        builds = Builds(gitea.repository("blog"))
        builds.push("one")
        for cluster in (vps, cabin):
            cluster.start()
            cluster.lab.wait_formed()
        internet.link(*homes)
        for cluster in (vps, cabin):
            cluster.bramble("config", "set", "alerts.delay", "2s")
        vps.bramble("config", "set", "alert.hook", inline_table(services.fields("json")))
        vps.bramble("source", "add", builds.repository.url, *BUILD)
        add(vps.node, bucket, interval="10s")
        internet.wait_until(lambda: "mirrors" in cabin.node.status().report, "the settings have crossed")
        wait_state(cabin.node)

        def expect(*states: str) -> None:
            subjects = (("mirror", "spare"), ("source", "main-site"))
            expected = [(*subject, state) for subject in subjects for state in states]

            def events() -> list[tuple[str, str, str]]:
                return sorted(event for event in services.events() if event[:2] in subjects)

            internet.wait_until(lambda: set(expected) <= set(events()), f"{expected} arrive", 180)
            internet.stays_true(lambda: events() == expected, "each arrives once", 15)

        bucket.proxy.fault = lambda _: error(403, "AccessDenied")
        commit = builds.push("broken", first="exit 1")
        for cluster in (vps, cabin):
            cluster.wait_state("failed", commit)
            wait_state(cluster.node, "failing")
        expect("raised")

        # The home that takes over knows that both were reported.
        working, other = (vps, cabin) if "building commit" in vps.node.log() else (cabin, vps)
        working.node.kill()
        internet.wait_until(lambda: f'"{other.lab.name}" runs the sources' in other.node.log(), "it takes over", 240)
        expect("raised")

        bucket.proxy.fault = lambda _: None
        other.wait_state("live", builds.push("fixed"))
        expect("raised", "resolved")
