"""Has the package fill a data folder with releases of images, and keeps it as Tests/Lab/apps/image_folders/NAME.tar.gz.

    SYSTEM=here PYTHONPATH=Tests/Lab:Tests/System python3 -m image_folder NAME

Run it as root, after `make system-test`, whenever a stored format of images changes. apps/test_image_folders.py opens
each of these with today's program. The keys in them were made for this, and protect nothing.
"""

import json
import sys
import tarfile
from pathlib import Path

from containers import site_of
from machine import package
from node import PROJECT

FOLDER = Path(PROJECT, "Tests/Lab/apps/image_folders")


def main(name: str) -> None:
    """Writes the archive."""
    with site_of(1, package()) as site:
        # The image is tiny because it has no program. The node stops before it takes the releases back.
        site.registry.push("empty", "docker.io/you/private:1", version="1", login="you:open-sesame")
        site.define("registry.hub", server="docker.io", user="you", password="open-sesame")
        site.add("shop", image="you/private:1", port=81, volumes=["/cache"])
        site.define("service.7000", image="you/private:1")
        apps = ("shop", "service-7000")
        site.rack.wait_until(lambda: all(site.image(app).get("state") == "ready" for app in apps), "it is pulled", 120)
        report = site.first.status().report
        known = {
            "key": site.rack.key,
            "images": report["images"],
            "apps": {app["name"]: [app["port"], app["release"]] for app in report["apps"]},
            "settings": {key: site.bramble("config", "get", key) for key in ("app", "service", "registry")},
        }
        site.first.systemctl("stop", "bramble")
        Path(site.first.path("/root/known.json")).write_text(json.dumps(known), encoding="utf-8")
        FOLDER.mkdir(exist_ok=True)
        with tarfile.open(FOLDER / f"{name}.tar.gz", "w:gz") as archive:
            archive.add(site.first.path("/var/lib/bramble"), "data")
            archive.add(site.first.path("/root/known.json"), "known.json")


if __name__ == "__main__":
    main(sys.argv[1])
