"""Data folders with releases of images open completely. System/image_folder.py makes them."""

import json
import tarfile
from pathlib import Path

import pytest
from harness.cluster_settings import config


@pytest.mark.short
@pytest.mark.promise(7)
@pytest.mark.parametrize("path", sorted(Path(__file__).parent.glob("image_folders/*")), ids=lambda path: path.name)
def test_images_and_their_settings_are_still_there_and_reach_a_new_node(single, path):
    (node,) = single.nodes
    with tarfile.open(path) as archive:
        archive.extractall(node.directory)
    known = json.loads(Path(node.directory, "known.json").read_text())
    node.configuration["cluster"]["key"] = known["key"]
    new = single.add_node({"cluster": {"key": known["key"]}})

    def has_images(each):
        report = each.status().report
        apps = {app["name"]: [app["port"], app.get("release")] for app in report.get("apps", [])}
        images = report.get("images", [])
        return apps == known["apps"] and all(any(old.items() <= it.items() for it in images) for old in known["images"])

    for each in (node, new):
        each.start()
        single.wait_until(lambda each=each: has_images(each), "it has the apps and their images")
        for key, text in known["settings"].items():
            assert config(each, "get", key) == text.strip()
