"""Has the program in BRAMBLE fill the data folders of two linked homes, and keeps them as data_folders/NAME.tar.gz.

    PYTHONPATH=Tests/Lab python3 -m homes.data_folder NAME

Run it as root whenever a stored format of homes changes. test_folders.py opens each of these with today's program.
The keys in them were made for this, and protect nothing.

With --records after NAME, it writes record_folders/NAME.tar.gz: two nodes of one home, with the records that only
exist or matter after a fault. BRAMBLE_OLD must then be a program that can't keep pages closed, such as 3ce8ddad's.

With --recovery, it writes recovery_folders/NAME.tar.gz: a node that has missed the removal of a protection,
its peer, and a lone node that has given up its records and is resetting its password.
"""

import json
import os
import sys
import tarfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from backups.restoring import flash, wait_serving
from harness.cluster_settings import PLUM, config, get, run
from harness.damage import lose, wait_code
from harness.dashboard import PASSWORD, set_password
from harness.dashboard_access import boot_card
from harness.internet import Internet
from harness.internet_homes import BaseHome
from harness.linked_sites import ANN, BLOG, folder, tokens, wait_page
from node import BRAMBLE_OLD, Node

FOLDER = os.path.join(os.path.dirname(os.path.abspath(__file__)), "data_folders")
RECORD_FOLDER = os.path.join(os.path.dirname(FOLDER), "record_folders")
RECOVERY_FOLDER = os.path.join(os.path.dirname(FOLDER), "recovery_folders")


def add_homes(internet: Internet, nodes: int = 1) -> tuple[BaseHome, BaseHome]:
    """The two homes. They get the same public addresses in every lab."""
    return internet.add_home("home", nodes), internet.add_home("parents", cgnat=True)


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


def dismiss_unused(node: Node, setting: str, value: str) -> None:
    """Sets a setting that has no effect, and dismisses the advice about it."""
    config(node, "set", setting, value)
    node.lab.wait_until(lambda: run(node, "dismiss", "setting_unused").returncode == 0, "the advice is dismissed")


def interrupt_rollback(node: Node) -> None:
    """Leaves the data folder as after a power cut between a rollback's activation and the next write of `shared`."""
    copy, framed = Path(node.data_path, "shared.copy"), b""
    with ThreadPoolExecutor() as pool:
        rollback = pool.submit(run, node, "rollback")
        while b"target-stamp" not in framed:
            assert not rollback.done(), f"saw no write before the activation: {rollback.result()}"
            framed = copy.read_bytes()
        assert rollback.result().returncode == 0
    node.kill()
    copy.write_bytes(framed)
    Path(node.data_path, "shared").write_bytes(framed.partition(b"\n")[2])


def fill_records(internet: Internet, home: BaseHome, parents: BaseHome) -> None:
    """Links an older home, and then makes changes on each of two nodes while the other one is off."""
    first, second = home.nodes
    parents.nodes[0].program = BRAMBLE_OLD
    internet.start()
    config(first, "set", ANN, PLUM)
    home.publish({"index.html": "closed", "private/index.html": "secret"})
    internet.link(home, parents)
    home.publish({"index.html": "no secret"})
    config(first, "unset", "protect./private")
    for text in ("rolled back", "common"):
        home.publish({"index.html": text})
    wait_page(parents, "common")
    parents.nodes[0].stop()
    first.stop()

    dismiss_unused(second, "site.fallback", "missing.html")
    for text in ("concurrent", "higher number"):
        home.publish({"index.html": text})
    second.stop()

    first.start()
    wait_page(home, "common")
    dismiss_unused(first, "dns.names", '["www.example.org"]')
    deletion = ("app", "remove", "guestbook", "--delete-state")
    home.wait_until(lambda: second.name in run(first, *deletion).stderr, "the deletion waits for the other node")
    interrupt_rollback(first)


def miss_removal(internet: Internet, home: BaseHome, parents: BaseHome) -> None:
    """Both homes remove a protection while the second node is off. The later list of opened releases replaces this
    home's, so only files.homes.live says that its release is public."""
    (first, second), other = home.nodes, parents.nodes[0]
    internet.start()
    config(first, "set", ANN, PLUM)
    home.publish({"index.html": "common"})
    internet.link(home, parents)
    wait_page(parents, "common")
    other.stop()
    home.publish({"index.html": "unseen", "private/index.html": "public now"})
    second.stop()
    config(first, "unset", "protect./private")
    first.stop()

    other.start()
    wait_page(parents, "common")
    config(other, "unset", "protect./private")
    config(other, "set", "site.listings", "true")
    first.start()
    wait_page(parents, "unseen")
    home.wait_until(lambda: get(first, "site.listings"), "the later removal has crossed")
    first.stop()


def interrupt_reset(node: Node) -> None:
    """Has a new card give up its records, and cuts the power before a password from the card is in the new ones."""
    flash(node, node.lab.key)
    node.start()
    wait_serving(node)
    set_password(node, "a lost one")
    lose(node, "shared")
    node.start()
    wait_code(node, "state_lost")
    config(node, "confirm")
    set_password(node, "a forgotten one")
    node.stop()
    boot_card(node, PASSWORD.encode())
    # A folder in place of the temporary file makes each write of the records fail.
    obstacle = Path(node.data_path, "shared.new")
    obstacle.mkdir()
    node.start()
    node.lab.wait_until(lambda: "from the card" in node.log(), "the password is in memory")
    node.kill()
    obstacle.rmdir()


def save(path: str, nodes: dict[str, Node]) -> None:
    """Archives each node's data folder and cluster settings under its key in `nodes`."""
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with tarfile.open(path, "w:gz") as archive:
        for name, node in nodes.items():
            with open(f"{node.directory}/cluster.json", "w", encoding="utf-8") as file:
                json.dump(node.configuration["cluster"], file)
            archive.add(node.data_path, f"{name}/data")
            archive.add(f"{node.directory}/cluster.json", f"{name}/cluster.json")


def main(name: str, *options: str) -> None:
    """Writes the archive."""
    with Internet() as internet:
        if "--records" in options:
            home, parents = add_homes(internet, nodes=2)
            fill_records(internet, home, parents)
            save(f"{RECORD_FOLDER}/{name}.tar.gz", {"first": home.nodes[0], "second": home.nodes[1]})
        elif "--recovery" in options:
            home, parents = add_homes(internet, nodes=2)
            miss_removal(internet, home, parents)
            interrupt_reset(parents.nodes[0])
            nodes: dict[str, Node] = {"first": home.nodes[0], "second": home.nodes[1], "lone": parents.nodes[0]}
            save(f"{RECOVERY_FOLDER}/{name}.tar.gz", nodes)
        else:
            homes = add_homes(internet)
            fill(internet, *homes)
            save(f"{FOLDER}/{name}.tar.gz", {home.name: home.nodes[0] for home in homes})


if __name__ == "__main__":
    main(*sys.argv[1:])
