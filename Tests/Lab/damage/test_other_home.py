"""A lone node has lost something that only a linked home still has."""

from pathlib import Path

import pytest
from harness.damage import codes, object_path
from harness.linked_sites import linked, wait_page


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
    internet.wait_until(lambda: all(path.exists() and path.stat().st_size for path in paths), "it is back", 120)
    internet.wait_until(lambda: "release_damaged" not in codes(node), "the condition ends")
    parents.nodes[0].kill()
    internet.wait_until(lambda: node.run("rollback").returncode == 0, "it rolls back")
    wait_page(home, "first")
