"""A lone node has lost something that only a linked home still has."""

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from harness.cluster_settings import PLUM, status_at, wait_private
from harness.damage import codes, lose, object_path, wait_code
from harness.linked_sites import ANN, BLOG, folder, linked, page, tokens, wait_page


@pytest.mark.promise(11)
@pytest.mark.parametrize(
    ("role", "names"), [("dials", "settings"), ("is dialed", "settings"), ("dials", "settings shared")]
)
def test_linking_again_brings_the_settings_back(internet, role, names):
    home, parents = linked(internet)
    damaged, other = (parents, home) if role == "dials" else (home, parents)
    node, intact = damaged.nodes[0], other.nodes[0]
    damaged.bramble("config", "set", ANN, PLUM)
    damaged.bramble("token", "new", "--name", "laptop")
    internet.wait_until(lambda: status_at(intact) == 401 and "laptop" in tokens(other), "both homes have them")
    intact.kill()
    damaged.bramble("publish", folder(damaged, "unsent"), "--site", BLOG)
    for name in names.split():
        lose(node, name)
    node.start()
    intact.start()
    wait_code(node, "settings_damaged")
    wait_page(other, "first")
    assert "home join" in str(node.status().report["conditions"])
    assert "damaged" in node.run("home", "invite", "third", "--address", home.public_address).stderr

    other.bramble("home", "remove", damaged.name)
    option = "--address" if role == "dials" else "--their-address"
    code = other.json("home", "invite", damaged.name, option, home.public_address)["code"]
    assert status_at(node) == 503
    with ThreadPoolExecutor() as pool:
        joined = pool.submit(damaged.bramble, "home", "join", code, "--yes")
        wait_private(node)
        joined.result()
    wait_page(damaged, "first")
    internet.wait_until(lambda: "own settings" in str(node.status().report["conditions"]), "it says what is lost")

    damaged.publish({"index.html": "second", "private/index.html": "secret"})
    for each in (damaged, other):
        wait_page(each, "second")
        assert [status_at(each.nodes[0], login=login) for login in ("", "ann:plum")] == [401, 200]
        assert "laptop" in tokens(each)
        if names == "settings":
            wait_code(each.nodes[0], "pages_closed")
            assert page(each, host=BLOG) != b"unsent"
    assert object_path(node, b"unsent").exists()


@pytest.mark.parametrize("lost", ["object", "empty manifest", "missing manifest"])
def test_an_earlier_release_is_repaired(internet, lost):
    home, parents = linked(internet)
    node = home.nodes[0]
    store = Path(node.data_path, "store")
    release = (store / "active").read_text().split()[0]
    paths = [store / "releases" / release, store / "release-copies" / release]
    if lost == "object":
        paths = [object_path(node, b"first")]
    home.publish({"index.html": "second"})
    wait_page(parents, "second")
    node.kill()
    for path in paths:
        path.unlink()
        if lost == "empty manifest":
            path.touch()
    node.start()
    wait_page(home, "second")
    # A missing manifest is noticed at the start, other damage by the daily scan or by a rollback.
    if lost != "missing manifest":
        node.run("rollback", release[:8])
    internet.wait_until(lambda: all(path.exists() and path.stat().st_size for path in paths), "it is back", 120)
    internet.wait_until(lambda: "release_damaged" not in codes(node), "the condition ends")
    if lost == "missing manifest":
        internet.wait_until(lambda: node.run("rollback", release[:8]).returncode == 0, "it rolls back")
    wait_page(home, "first")
