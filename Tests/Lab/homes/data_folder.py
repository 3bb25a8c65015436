"""Has the program in BRAMBLE fill the data folders of two linked homes, and keeps them as data_folders/NAME.tar.gz.

    PYTHONPATH=Tests/Lab python3 -m homes.data_folder NAME

Run it as root whenever a stored format of homes changes. test_folders.py opens each of these with today's program.
The keys in them were made for this, and protect nothing.
"""

import json
import os
import sys
import tarfile

from harness.cluster_settings import PLUM, config
from harness.internet import Internet
from harness.internet_homes import BaseHome
from harness.linked_sites import ANN, BLOG, folder, tokens, wait_page

FOLDER = os.path.join(os.path.dirname(os.path.abspath(__file__)), "data_folders")


def add_homes(internet: Internet) -> tuple[BaseHome, BaseHome]:
    """The two homes. They get the same public addresses in every lab."""
    return internet.add_home("home"), internet.add_home("parents", cgnat=True)


def fill(internet: Internet, home: BaseHome, parents: BaseHome) -> None:
    """Leaves "parents" with old values, from which only its receipts tell that they aren't its own changes."""
    internet.start()
    for text in ("own", "another", "a third"):
        parents.publish({"index.html": text})
    internet.link(home, parents)
    config(home.nodes[0], "set", ANN, PLUM)
    config(home.nodes[0], "set", "site.listings", "true")
    home.bramble("token", "new", "--name", "laptop")
    home.bramble("publish", folder(home, "blog"), "--site", BLOG)
    home.publish({"index.html": "old"})
    wait_page(parents, "old")
    wait_page(parents, "blog", BLOG)
    internet.wait_until(lambda: "laptop" in tokens(parents), "the token has crossed")
    parents.nodes[0].stop()
    config(home.nodes[0], "unset", "site.listings")
    home.bramble("token", "revoke", "laptop")
    home.publish({"index.html": "new"})
    home.nodes[0].stop()


def main(name: str) -> None:
    """Writes the archive."""
    with Internet() as internet:
        homes = add_homes(internet)
        fill(internet, *homes)
        os.makedirs(FOLDER, exist_ok=True)
        with tarfile.open(f"{FOLDER}/{name}.tar.gz", "w:gz") as archive:
            for home in homes:
                node = home.nodes[0]
                with open(f"{node.directory}/cluster.json", "w", encoding="utf-8") as file:
                    json.dump(node.configuration["cluster"], file)
                archive.add(node.data_path, f"{home.name}/data")
                archive.add(f"{node.directory}/cluster.json", f"{home.name}/cluster.json")


if __name__ == "__main__":
    main(sys.argv[1])
