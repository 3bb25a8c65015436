"""What crosses the link between homes: sites, programs, settings and tokens."""

import contextlib
import os
import time
from pathlib import Path

import pytest
from harness.cluster_settings import PEAR, PLUM, config, get, refusal, status_at
from harness.internet_homes import BaseHome
from harness.linked_sites import ANN, BLOG, folder, linked, page, tokens, wait_page
from harness.links import entries
from harness.releases import releases, write
from harness.small_disks import start_on_small_disk
from lab import new_key
from node import Node

MB = 1 << 20


def warnings(node: Node) -> str:
    """The warnings in a node's status."""
    return " ".join(node.status().report["warnings"])


def wait_warning(home: BaseHome, text: str) -> None:
    """Waits until all nodes of a home show a warning."""

    def shown() -> bool:
        return all(text in warnings(node) for node in home.running)

    home.internet.wait_until(shown, f"{home.name} warns of {text}", 120)


def pictures(count: int) -> dict[str, bytes]:
    """Files of 100 KB that don't compress."""
    return {f"{number}.jpg": os.urandom(100_000) for number in range(count)}


def hold_copy(home: BaseHome, count: int) -> None:
    """Waits until a home's line has carried so many bytes. Then slows it down, so that a test may take its time."""
    home.internet.wait_until(lambda: home.line.bytes() > count, "a part has crossed", 120)
    home.line.shape(delay=0.025, mbits=0.3)


def received(node: Node, pattern: str = "*") -> int:
    """The bytes of the matching files anywhere in a node's data folder."""
    total = 0
    for path in Path(node.data_path).rglob(pattern):
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_size if path.is_file() else 0
    return total


def modification_times(home: BaseHome) -> dict[str, int]:
    """When each file and folder in the nodes' data folders was changed."""
    paths = [os.path.join(root, name) for node in home.nodes for root, folders, files in os.walk(node.data_path)
             for name in folders + files]
    return {path: os.lstat(path).st_mtime_ns for path in paths if os.path.lexists(path)}


def test_sites_settings_and_tokens_cross_both_ways_and_then_nothing_is_written(internet):
    home, parents = linked(internet)
    here, there = home.nodes[0], parents.nodes[0]
    config(here, "set", "http.idle_timeout", "31s")
    config(here, "set", ANN, PLUM)
    home.bramble("token", "new", "--name", "laptop")
    home.bramble("publish", folder(home, "blog"), "--site", BLOG)
    wait_page(parents, "blog", BLOG)
    assert (status_at(there), status_at(there, login="ann:plum")) == (401, 200)
    assert get(there, "http.idle_timeout") != "31s"
    history = config(there, "history")
    assert 'command on the linked home "home"' in history
    assert "received" not in history + config(there, "show")
    internet.wait_until(lambda: "laptop" in tokens(parents), "the token has crossed")

    parents.bramble("token", "revoke", "laptop")
    parents.bramble("sites", "remove", BLOG)
    parents.publish({"index.html": "second", "private/index.html": "secret"})
    wait_page(home, "second", BLOG)
    internet.wait_until(lambda: "laptop" not in tokens(home), "the token is revoked in both homes")
    parents.bramble("rollback")
    config(there, "unset", 'protect."/private"')
    wait_page(home, "first")
    internet.wait_until(lambda: status_at(here) == 200, "the pages are public in both homes")
    assert [release["number"] for release in releases(here) if release.get("number")] == [3, 2, 1]
    current = releases(here)[0]["release"][:8]
    internet.wait_until(lambda: home.bramble("home", "list").count(current) == 2, "both homes show the release")

    def is_idle() -> bool:
        before = [modification_times(place) for place in (home, parents)]
        time.sleep(12)
        return before == [modification_times(place) for place in (home, parents)]

    internet.wait_until(is_idle, "nothing is written")


def test_what_was_published_apart_is_in_both_lists_also_with_a_new_worker(internet):
    home, parents = linked(internet, nodes=2)
    internet.cut_between(home, parents)
    home.publish({"index.html": "from home", "private/index.html": "secret"})
    parents.publish({"index.html": "from parents", "private/index.html": "secret"})
    config(parents.nodes[0], "set", ANN, PLUM)
    published = {releases(place.nodes[0])[0]["release"]: page(place) for place in (home, parents)}
    parents.kill_worker()
    internet.restore()

    def has_both(place: BaseHome) -> bool:
        return set(published) <= {release["release"] for release in releases(place.running[0])}

    internet.wait_until(lambda: has_both(home) and has_both(parents), "both homes list both releases", 180)
    internet.wait_until(lambda: page(home) == page(parents), "one has won")
    assert status_at(home.nodes[0]) == 401
    loser = next(name for name, body in published.items() if body != page(home))
    winner = home if page(home) == b"from home" else parents
    assert any("lost against a change" in node.log() for node in (parents if winner is home else home).running)
    winner.bramble("rollback", loser[:8])
    for place in (home, parents):
        wait_page(place, published[loser].decode())


@pytest.mark.short
def test_settings_that_had_not_crossed_before_a_new_cluster_key_still_do(internet):
    home, parents = linked(internet)
    here, there = home.nodes[0], parents.nodes[0]
    config(here, "set", ANN, PEAR)
    config(here, "set", 'protect."/private".users.bob', PLUM)
    # Ten failed logins would lock the client out, so none is tried before the user is there.
    internet.wait_until(lambda: "bob" in config(there, "show") and status_at(there) == 401, "the users have crossed")
    internet.wait_until(lambda: status_at(there, login="bob:plum") == 200, "the password works")
    there.stop()
    config(here, "set", ANN, PLUM)
    config(here, "unset", 'protect."/private".users.bob')
    home.publish({"index.html": "second", "private/index.html": "secret"})
    unshared = releases(here)[0]["release"]
    here.stop()
    here.configuration["cluster"]["key"] = new_key()
    home.start()
    there.start(write=False)
    for place in (home, parents):
        place.wait_formed()
    internet.wait_until(lambda: status_at(there, login="ann:plum") == 200, "the new password has crossed", 120)
    assert [status_at(node, login="bob:plum") for node in (here, there)] == [401, 401]
    internet.wait_until(lambda: page(home) == page(parents), "the homes serve the same release")
    assert unshared in [release["release"] for release in releases(here)]


@pytest.mark.short
def test_a_joining_home_takes_the_site_from_the_inviters_folder_and_keeps_its_pages_private(internet):
    home, parents = internet.add_home("home"), internet.add_home("parents", cgnat=True)
    internet.start()
    theirs, there = page(home).decode(), parents.nodes[0]
    for text in ("one", "two", "own"):
        parents.publish({"index.html": text})
    own = releases(there)[0]["release"]
    config(there, "set", "site.listings", "true")
    config(there, "set", 'protect."/own".users.bob', PEAR)
    internet.link(home, parents)
    wait_page(parents, theirs)
    wait_warning(parents, "private only in this home")
    assert own in [release["release"] for release in releases(there)] and page(home).decode() == theirs
    assert not get(there, "site.listings") and "site.listings" in config(there, "history")
    assert (status_at(there, "/own/"), status_at(home.nodes[0], "/own/")) == (401, 404)


def test_a_follower_changes_nothing_and_gets_no_credentials_through_a_third_home(internet):
    home, vps = internet.add_home("home", cgnat=True), internet.add_vps("vps")
    cloud = internet.add_home("cloud", cgnat=True)
    internet.start()
    vps.publish({"index.html": "first"})
    internet.link(vps, home)
    internet.link(vps, cloud, "--follow-only")
    wait_page(home, "first")
    shown = home.bramble("config", "show") + '\n[https]\neab_key_id = "account"\neab_hmac_key = "c2VjcmV0LWhtYWM"\n'
    write(f"{home.directory}/new.toml", shown)
    home.bramble("config", "apply", f"{home.directory}/new.toml")
    home.publish({"index.html": "second"})
    wait_page(cloud, "second")
    node = cloud.nodes[0]
    internet.wait_until(lambda: entries(node)["home"].get("through") == "vps", "the third home is named")
    internet.wait_until(
        lambda: entries(node)["home"].get("release") == entries(home.nodes[0])["home"]["release"], "its release shows"
    )
    assert get(vps.nodes[0], "https.eab_key_id") == "account" and "account" not in config(node, "show")

    assert "only follows" in refusal(node, "set", "site.listings", "true")
    for words in (("publish", folder(cloud, "own")), ("rollback",), ("token", "new", "--name", "x")):
        done = node.run(*words)
        assert done.returncode != 0 and "only follows" in " ".join((done.stdout + done.stderr).split())
    config(node, "set", "http.idle_timeout", "31s")
    node.stop()
    cloud.start(sections="\n[[app]]\nname = 'own'\npath = '/own'\nport = 8000\n")
    internet.wait_until(node.status, "it has started")
    internet.wait_until(lambda: "app.own" in config(node, "history"), "the edit of the file is read")
    internet.wait_until(lambda: "8000" not in config(node, "show"), "it is undone")
    assert "8000" not in config(vps.nodes[0], "show") and get(node, "http.idle_timeout") == "31s"


def test_a_refused_setting_is_shown_and_retried_and_the_rest_crosses(internet):
    home, parents = linked(internet)
    config(parents.nodes[0], "set", "https.port", "8443")
    internet.cut_between(home, parents)
    config(home.nodes[0], "set", "app.shop", '{ path = "/shop", port = 8443 }')
    config(home.nodes[0], "set", ANN, PLUM)
    home.publish({"index.html": "second", "private/index.html": "new secret"})
    internet.restore()
    wait_page(parents, "second")
    assert status_at(parents.nodes[0]) == 401
    wait_warning(parents, "can't take the setting app.shop")
    wait_warning(home, '"parents" reports')
    config(parents.nodes[0], "unset", "https.port")
    internet.wait_until(lambda: "/shop" in config(parents.nodes[0], "show"), "the app has crossed", 120)
    internet.wait_until(lambda: "app.shop" not in warnings(home.nodes[0]), "the warning is gone")


def test_a_large_file_crosses_once_and_continues_after_a_break(internet):
    home, parents = linked(internet, nodes=2)
    size, film = 12 * MB, os.urandom(12 * MB)
    parents.line.shape(delay=0.025, mbits=8)
    start = parents.line.bytes()
    home.publish({"index.html": "film", "private/index.html": "secret", "film.mp4": film})
    hold_copy(parents, start + size // 2)
    home.nodes[0].kill()
    assert page(parents) == b"first"
    parents.line.shape(delay=0.025, mbits=8)
    home.nodes[0].start(write=False)
    wait_page(parents, "film", timeout=240)
    assert page(parents, "/film.mp4") == film and parents.line.bytes() - start < size * 1.35

    start = parents.line.bytes()
    home.publish({"index.html": "changed", "private/index.html": "secret", "film.mp4": film})
    wait_page(parents, "changed")
    assert parents.line.bytes() - start < MB // 4


@pytest.mark.parametrize("fault", ["the receiver dies", "the receiver restarts", "the sender dies"])
def test_a_copy_continues_inside_a_file_when_a_worker_stops(internet, fault):
    home, parents = internet.add_home("home", nodes=2), internet.add_home("parents", nodes=2, cgnat=True)
    internet.start()
    internet.link(home, parents)
    wait_page(parents, page(home).decode())
    place = home if "sender" in fault else parents
    victim, film = place.worker(), os.urandom(8 * MB)
    parents.line.shape(delay=0.025, mbits=8)
    start = parents.line.bytes()
    home.publish({"index.html": "film", "film.mp4": film} | pictures(10))
    hold_copy(parents, start + 5 * MB)
    if place is parents:
        standby = next(node for node in parents.nodes if node is not victim)
        internet.wait_until(lambda: received(standby) > 4 * MB, "the other node has most of that", 120)
    victim.kill()
    if "restarts" in fault:
        victim.start(write=False)
    parents.line.shape(delay=0.025, mbits=8)
    start = parents.line.bytes()
    wait_page(parents, "film", timeout=240)
    assert page(parents, "/film.mp4") == film and parents.line.bytes() - start < 7 * MB


def test_the_only_node_of_a_home_keeps_complete_files_when_it_restarts_without_a_link(internet):
    home, parents = linked(internet)
    node = parents.nodes[0]
    parents.line.shape(delay=0.025, mbits=8)
    start = parents.line.bytes()
    home.publish({"index.html": "pictures"} | pictures(90))
    hold_copy(parents, start + 5 * MB)
    internet.wait_until(lambda: received(node, "objects/*/*") > 4 * MB, "most of that is stored", 120)
    internet.cut(parents)
    node.kill()
    node.start(write=False)
    internet.wait_until(node.status, "it has started")
    # A node collects garbage three seconds after its start.
    internet.stays_true(lambda: received(node, "objects/*/*") > 4 * MB, "the files stay", 6)
    parents.line.shape(delay=0.025, mbits=8)
    start = parents.line.bytes()
    internet.restore()
    wait_page(parents, "pictures", timeout=240)
    assert parents.line.bytes() - start < 7 * MB


def test_a_home_with_a_full_disk_says_so_and_delays_nobody(internet):
    home, parents = internet.add_home("home"), internet.add_home("parents", cgnat=True)
    home.start()
    start_on_small_disk(parents.nodes[0], 4)
    for place in (home, parents):
        place.wait_formed()
    home.publish({"index.html": "first"})
    internet.link(home, parents)
    wait_page(parents, "first")
    home.publish({"index.html": "large", "film.mp4": os.urandom(6 * MB)})
    wait_warning(parents, "isn't enough space")
    wait_warning(home, "isn't enough space")
    assert (page(home), page(parents)) == (b"large", b"first")
    home.bramble("publish", "--force", folder(home, "small"))
    wait_page(parents, "small")
    internet.wait_until(lambda: "enough space" not in warnings(parents.nodes[0]), "the warning is gone")
