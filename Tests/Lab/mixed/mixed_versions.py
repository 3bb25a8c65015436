"""A cluster of this version and an earlier one, which BRAMBLE_OLD names. `make test-mixed` runs these tests.

Every test runs in both directions: the first node acts, and the second one has to follow.
"""

import os
import subprocess

import pytest
from backups import creating as backups
from backups.restoring import back_up
from deploy.bucket_sources import HOOK, MARKER, add_source, source, upload, webhook
from deploy.hugo_releases import LATEST, add_release, serving
from deploy.sources import cluster_of
from deploy.webhook_samples import github
from dhcp import Dnsmasq
from harness.button import Button
from harness.cluster_settings import PLUM, add_pages, config, statuses, wait_value, wait_warning
from harness.commands import command
from harness.dashboard import PASSWORD
from harness.dashboard_access import new_cluster, power_on, role, scoped_token, sign_in
from harness.first_password import assert_closed, gather
from harness.floating import neighbour
from harness.garage import garage
from harness.gitea import Gitea
from harness.leases import lease, wait_leased
from harness.pairing import KEYLESS, close, one_cluster, pairing
from harness.programs import SETTINGS as APP
from harness.programs import ask, running, wait_app
from harness.releases import all_serve, publish
from harness.sharing import SHARED, wait_answering, wait_shared
from harness.uploads import curl, known, new_token, pack
from lab import Lab
from node import BRAMBLE


@pytest.fixture(params=["old to new", "new to old"])
def mixed(request):
    """A lab of three nodes that have not started, with one of each version. The third has the second one's."""
    with Lab(3, SHARED) as lab:
        first, *others = lab.nodes
        for node in [first] if request.param == "old to new" else others:
            node.program = os.environ["BRAMBLE_OLD"]
        yield lab, first, others[0]


def test_publishing_and_rollback(mixed):
    lab, first, second = mixed
    lab.start()
    wait_shared(lab)
    for text in ("one", "two"):
        publish(first, text)
        all_serve(lab, text)
    assert command(second, "rollback").returncode == 0
    all_serve(lab, "one")
    assert second.stop() == 0
    publish(first, "three")
    all_serve(lab, "three", first)
    second.start()
    all_serve(lab, "three")


def test_the_version_that_began_the_lease_decides_on_its_mac(mixed):
    lab, first, second = mixed
    for node in lab.nodes:
        del node.configuration["floating"]["addresses"]
    with Dnsmasq(lab, ("10.77.0.100", "10.77.0.119"), "--dhcp-option=option:T1,4") as server:
        first.start()
        address = wait_leased(lab, first)
        for leaving, joining in [(first, second), (second, first)]:
            joining.start()
            wait_leased(lab, first, second)
            assert leaving.stop() == 0
            assert wait_leased(lab, joining) == address
            is_one_device = neighbour(lab, address) == lease(joining)["hardware_address"]
            assert is_one_device == (first.program == joining.program == BRAMBLE)
            if joining is second:
                count = server.log().count("DHCPACK")
                lab.wait_until(lambda count=count: server.log().count("DHCPACK") > count, "it renews the lease", 90)


def test_a_drill_leaves_the_address_on_no_old_node(mixed):
    lab, first, second = mixed
    lab.start()
    leader = lab.wait_settled()
    done = command(first if first.program == BRAMBLE else second, "drill")
    # An old node checks no other.
    is_checked = any(node.program == BRAMBLE for node in lab.backups(leader))
    assert done.returncode == 0 and "older version" in done.stdout, done
    assert (f"{leader.name}: passed" in done.stdout) == is_checked, done
    assert lab.holders() == [leader]


def test_no_rollback_to_closed_pages_while_an_old_node_would_show_them(mixed, has_cluster_settings):
    if not has_cluster_settings:
        pytest.skip("the earlier version has no cluster settings")
    lab, first, second = mixed
    new, old = (first, second) if first.program == BRAMBLE else (second, first)
    add_pages(*lab.nodes)
    lab.start()
    wait_shared(lab)
    config(first, "set", "protect./private.users.ann", PLUM)
    for text in ("one", "two"):
        publish(first, text)
        all_serve(lab, text)
    config(first, "unset", "protect./private")
    assert statuses(lab) == {200}
    assert "earlier version" in " ".join(command(new, "rollback").stderr.split())
    assert command(old, "rollback").returncode == 0
    wait_warning(new, "shows them to everybody")
    assert statuses(lab) == {200, 401}
    assert command(new, "releases", "open").returncode == 0
    assert statuses(lab) == {200}


def test_pages_that_were_private_before_the_update_stay_closed(single, has_cluster_settings):
    if not has_cluster_settings:
        pytest.skip("the earlier version has no cluster settings")
    node = single.nodes[0]
    node.program = os.environ["BRAMBLE_OLD"]
    add_pages(node)
    node.start()
    single.wait_formed()
    config(node, "set", "protect./private.users.ann", PLUM)
    for text in ("one", "two"):
        publish(node, text)
        all_serve(single, text)
    config(node, "unset", "protect./private")
    assert node.stop() == 0
    node.program = BRAMBLE
    node.start()
    all_serve(single, "two")
    assert statuses(single) == {200}
    assert command(node, "rollback").returncode == 0
    assert statuses(single) == {401}


def test_a_source_keeps_its_branch_and_its_hugo_after_an_update_and_a_restore(single, tmp_path):
    node = single.nodes[0]
    node.program = os.environ["BRAMBLE_OLD"]
    if "\n  source " not in node.run_command("--help").stdout:
        pytest.skip("the earlier version has no sources")
    with Gitea(single) as gitea, cluster_of(single) as cluster, serving(tmp_path, gitea) as url:
        add_release(tmp_path, LATEST)
        blog = gitea.repository("blog")
        for branch in ("main", "gh-pages"):
            blog.push({"hugo.toml": "", "layouts/index.html": branch}, branch=branch)
        blog.set_default_branch("gh-pages")
        cluster.start()
        single.wait_formed()
        cluster.bramble("source", "add", blog.url, "--build", "hugo", "--folder", "public")
        assert node.stop() == 0
        node.program = BRAMBLE
        cluster.start(BRAMBLE_HUGO_RELEASES=url)
        single.wait_formed()
        cluster.bramble("source", "deploy")
        assert cluster.page().strip() == "main"

        arguments = back_up(node)
        cluster.bramble("source", "remove", "main-site")
        cluster.bramble("restore", *arguments, "--yes")
        cluster.bramble("restore", "confirm")
        cluster.bramble("source", "deploy")
        assert cluster.page().strip() == "main"


def test_settings(mixed, has_cluster_settings):
    if not has_cluster_settings:
        pytest.skip("the earlier version has no cluster settings")
    lab, first, second = mixed
    lab.start()
    wait_shared(lab)
    config(first, "set", "http.idle_timeout", "31s")
    wait_value(lab, "http.idle_timeout", '"31s"')
    # The command of one version reads the reply of the other.
    done = first.run_command("config", "set", "http.idle_timeout", "32s", "--socket", second.socket_path)
    assert done.returncode == 0, done.stderr
    wait_value(lab, "http.idle_timeout", '"32s"')
    assert second.name in first.run_command("status", "--socket", second.socket_path).stdout


def test_an_older_node_is_named_when_an_app_has_an_image(mixed, has_cluster_settings):
    lab, first, second = mixed
    if not has_cluster_settings or first.program != BRAMBLE:
        pytest.skip("only a new node of a cluster with shared settings can set an image")
    lab.start()
    wait_shared(lab)
    config(first, "set", "app.web", '{ path = "/web", image = "nginx" }')
    wait_warning(first, "can't run the image of web")
    assert lab.http("/web/", second.address).status == 503, "it must not serve the site in the app's place"


def test_tokens(mixed):
    lab, first, second = mixed
    lab.start()
    wait_shared(lab)
    token = new_token(first)
    lab.wait_until(lambda: known(second) == ["laptop"], "it has the token")
    pack(lab, "uploaded")
    assert curl(lab, second, token, "-T", "site.zip")[0] == 200
    all_serve(lab, "uploaded")
    assert command(first, "token", "revoke", "laptop").returncode == 0
    lab.wait_until(lambda: known(second) == [], "the token is gone")
    assert curl(lab, second, token, "-T", "site.zip")[0] == 401


def test_drains(mixed):
    lab, first, second = mixed
    lab.start()
    wait_shared(lab)
    assert command(first, "drain", second.name).returncode == 0
    wait_answering(lab, lab.backups(second))
    assert second.stop() == 0
    assert command(first, "resume", second.name).returncode == 0
    second.start()
    wait_answering(lab, lab.nodes)


def test_apps_and_their_drains(mixed):
    lab, first, second = mixed
    with running(lab) as (_, programs):
        for verb, state in [("drain", "draining"), ("resume", "up")]:
            assert command(first, verb, "--app", "guestbook", second.name).returncode == 0
            wait_app(lab, second, state)
        for node in lab.backups(second):
            programs[node.name].kill()
        assert ask(lab, address=first.address)["app"] == second.name


def test_an_app_that_was_resumed_under_the_other_version_stays_in_service(mixed):
    lab, first, second = mixed

    def restart(program: str) -> None:
        assert first.stop() == 0
        first.program = program
        first.start(write=False)
        wait_shared(lab)

    with running(lab):
        own = first.program
        assert command(first, "drain", "--app", "guestbook").returncode == 0
        restart(second.program)
        wait_app(lab, first, "draining")
        assert command(first, "resume", "--app", "guestbook").returncode == 0
        restart(own)
        wait_app(lab, first, "up")


@pytest.mark.parametrize("how", ["kill", "stop"])
def test_takeovers(mixed, how):
    lab, first, _ = mixed
    lab.start(first)
    lab.wait_formed(first)
    publish(first, "stays")
    others = lab.backups(first)
    lab.start(*others)
    all_serve(lab, "stays")
    assert wait_shared(lab) is first
    getattr(first, how)()
    wait_shared(lab, *others)
    wait_answering(lab, others)
    assert lab.http("/").body == b"stays"


def test_a_node_changes_its_version_and_keeps_its_data(mixed):
    lab, first, second = mixed
    lab.start()
    wait_shared(lab)
    publish(first, "kept")
    new_token(first)
    all_serve(lab, "kept")
    for node in lab.nodes:
        assert node.stop() == 0
    first.program = second.program
    first.start()
    lab.wait_formed(first)
    all_serve(lab, "kept", first)
    assert known(first) == ["laptop"]


@pytest.mark.usefixtures("before_cluster_settings")
def test_an_older_node_passes_on_passwords_and_scoped_tokens_and_accepts_neither(mixed):
    lab, first, second = mixed
    new, old = (second, first) if first.program == os.environ["BRAMBLE_OLD"] else (first, second)
    lab.start()
    wait_shared(lab)
    setting = new.command("password", "--admin", "--socket", new.socket_path)
    subprocess.run(setting, input=PASSWORD, text=True, timeout=60, check=True)
    tokens = {scope: scoped_token(new, scope) for scope in ("site", "read", "admin")}
    new_token(new)
    lab.wait_until(lambda: known(old) == ["laptop"], "it has the one token that it understands")
    pack(lab, "uploaded")
    assert [curl(lab, old, token, "-T", "site.zip")[0] for token in tokens.values()] == [401] * 3
    refused = new.run_command("token", "new", "--name", "x", "--scope", "read", "--socket", old.socket_path)
    assert refused.returncode == 1 and "older" in refused.stderr

    session = sign_in(new)
    for node in lab.nodes:
        assert node.stop() == 0
    old.program = new.program
    old.start()
    assert (role(old, session), role(old, tokens["read"])) == ("admin", "read")


@pytest.mark.usefixtures("before_cluster_settings")
def test_only_newer_nodes_follow_a_source_and_older_ones_serve_its_releases(mixed):
    lab, _, _ = mixed
    newer = [node for node in lab.nodes if node.program == BRAMBLE]
    with garage(lab) as server:
        lab.start()
        wait_shared(lab)
        upload(server, {"index.html": "one"})
        add_source(newer[0], server.fields(marker=MARKER), "3600s")
        sample = github(webhook(newer[0])["secret"])
        all_serve(lab, "one")
        for node in newer:
            upload(server, {"index.html": node.name})
            assert lab.http(HOOK, node.address, "POST", sample.headers, body=sample.body).status == 200
            all_serve(lab, node.name)
            lab.wait_until(lambda node=node: source(node)["state"] == "live", "the status says so")
        assert len({request.client[0] for request in server.proxy.requests}) == 1
        for node in lab.nodes:
            assert set(node.status().members.values()) == {"alive"}


@pytest.mark.usefixtures("before_cluster_settings")
def test_an_update_does_not_open_a_cluster_that_nobody_has_used():
    with new_cluster(2) as lab:
        for node in lab.nodes:
            node.program = os.environ["BRAMBLE_OLD"]
        gather(*lab.nodes)
        close(lab, *lab.nodes)
        for node in lab.nodes:
            assert node.stop() == 0
            node.program = BRAMBLE
            power_on(node)
            assert_closed(node, "existing_cluster")


@pytest.mark.usefixtures("before_cluster_settings")
def test_a_backup_names_an_older_node_whose_apps_state_it_lacks(tmp_path):
    with Lab(2) as lab:
        new, old = lab.nodes
        old.program = os.environ["BRAMBLE_OLD"]
        with backups.cluster_with_apps(lab, APP) as helpers:
            os.makedirs(helpers[new].state_of("guestbook"))
            backups.key_file(new, tmp_path)
            report = backups.create(new, tmp_path / "backup", status=4)
            assert report["missing"] == ["The state of the apps on n2 is missing: n2 runs an older version of Bramble."]
            assert report["state_folders"] == 1


def test_an_old_member_admits_a_node_whose_button_was_pressed(single):
    old, new = single.nodes[0], single.add_node(KEYLESS)
    old.program = os.environ["BRAMBLE_OLD"]
    with Button(new) as button:
        new.start()
        button.wait_ready()
        button.press()
        single.wait_until(lambda: new.status().signal == "button_pressed", "it marks its announcements")
        old.start()
        (asking,) = single.wait_until(lambda: pairing(old)["asking"], "the old version reads them")
        assert command(old, "admit", asking["fingerprint"]).returncode == 0
        single.wait_until(lambda: one_cluster(single, old, new), "it is a member")
