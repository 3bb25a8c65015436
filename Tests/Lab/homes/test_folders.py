"""Linked homes continue from the data folders that earlier versions have written. data_folder.py makes them."""

import json
import os
import shutil
import tarfile

import pytest
from harness.cluster_settings import get, status_at
from harness.linked_sites import BLOG, page, tokens, wait_page
from homes.data_folder import FOLDER, add_homes


@pytest.mark.parametrize("name", sorted(os.listdir(FOLDER)))
@pytest.mark.short
def test_the_link_comes_up_and_the_later_changes_win(internet, name):
    homes = home, parents = add_homes(internet)
    with tarfile.open(f"{FOLDER}/{name}") as archive:
        archive.extractall(home.directory)
    for place in homes:
        node, saved = place.nodes[0], f"{home.directory}/{place.name}"
        shutil.copytree(f"{saved}/data", node.data_path, dirs_exist_ok=True)
        with open(f"{saved}/cluster.json", encoding="utf-8") as file:
            node.configuration["cluster"] = json.load(file)
    internet.start()

    wait_page(parents, "new")
    internet.wait_until(lambda: "laptop" not in tokens(parents), "the token is revoked")
    for place in homes:
        assert (page(place), page(place, host=BLOG)) == (b"new", b"blog") and "laptop" not in tokens(place)
        assert status_at(place.nodes[0]) == 401 and not get(place.nodes[0], "site.listings")
