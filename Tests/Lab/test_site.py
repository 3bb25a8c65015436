"""What becomes of a site's folder: its links, what is left out of it, and a card that does not answer."""

import json
import os
import shutil
import time

import pytest

from lab import FLOATING, Lab
from namespace import firewall
from node import NoAnswer
from notify import ServiceManager
from stoppable_disk import StoppableDisk

# Root may read everything; without these capabilities it may not.
OBEYING = ("setpriv", "--bounding-set", "-dac_override,-dac_read_search", "--inh-caps", "-dac_override,-dac_read_search")


def write(path: str, text: str) -> None:
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)


def left_out(node) -> dict:
    """What the node says that it left out of its site."""
    return node.status().report["site"].get("left_out") or {}


@pytest.mark.short
def test_a_link_to_a_folder_of_the_site_is_that_folder(single):
    node = single.nodes[0]
    write(f"{node.site_path}/1.0/index.html", "<h1>1.0</h1>")
    os.symlink("1.0", f"{node.site_path}/latest")
    os.symlink("/etc", f"{node.site_path}/etc")
    os.mkdir(f"{node.site_path}/.git")
    node.start()
    single.wait_formed()
    assert single.http("/latest/").body == b"<h1>1.0</h1>"
    assert single.http("/etc/passwd").status == 404
    assert left_out(node)["count"] == 2 and left_out(node)["hidden"] == 1
    assert left_out(node)["others"]["files"] == [{"path": "etc", "reason": "a link that leads out of the site"}]
    for command in ("status", "--socket", node.socket_path), ("check", "--config", node.config_path):
        done = node.run_command(*command)
        words = " ".join(done.stdout.split())
        assert "etc (a link that leads out of the site)" in words and "1 hidden file" in words
    assert node.run_command("status", "--socket", node.socket_path).returncode == 0, "that is as it should be"


def test_an_empty_folder_is_no_problem_for_a_node_that_has_a_release(single):
    node = single.nodes[0]
    node.start()
    single.wait_formed()
    os.rename(node.site_path, f"{node.site_path}.old")
    for words in ("No such file", "is empty"):
        findings = json.loads(node.run_command("check", "--json", "--config", node.config_path).stdout)["findings"]
        (site,) = (finding for finding in findings if finding["subject"] == "site")
        assert site["mark"] == "warning" and words in site["found"] and "has a release" in site["unaffected"], site
        os.makedirs(node.site_path, exist_ok=True)
    assert single.http("/").status == 200


@pytest.mark.promise(9)
def test_a_node_that_cannot_get_the_site_is_left_behind_and_named(formed):
    lab, leader = formed
    other = next(node for node in lab.nodes if node is not leader)
    # Something between the nodes blocks the port.
    firewall(other, "tcp dport 7374 drop;")
    write(f"{leader.site_path}/new.html", "<h1>new</h1>")
    leader.reload()
    lab.wait_until(lambda: lab.http("/new.html").status == 200, "the others don't wait for it for ever")
    done = leader.run_command("status", "--socket", leader.socket_path)
    assert f"{other.name} isn't serving the site" in " ".join(done.stdout.split()) and done.returncode == 3
    lab.wait_until(lambda: other.status().signal == "cannot_serve", "its own lights say so")
    assert lab.http("/", address=other.address).status == 503

    def warns(node):
        status = node.status()
        # Within seconds, the node's probes find the blocked port. That signal has priority over the missing release.
        if status.signal == "attention":
            return any(condition["code"] == "release_port" for condition in status.report["conditions"])
        return status.signal in ("leader_of_fewer", "member_of_fewer")

    lab.wait_until(lambda: all(warns(node) for node in lab.backups(other)), "and those of the others")
    firewall(other)
    lab.wait_until(lambda: lab.http("/new.html", address=other.address).status == 200, "it has caught up")
    lab.wait_until(lambda: leader.run_command("status", "--socket", leader.socket_path).returncode == 0, "all is well")
    lab.wait_until(lambda: {node.status().signal for node in lab.nodes} == {"leader", "member"}, "on all lights, too")


def test_one_file_that_cannot_be_read_costs_a_first_site_that_file_alone(single):
    node = single.nodes[0]
    write(f"{node.site_path}/private.html", "<h1>private</h1>")
    os.chmod(f"{node.site_path}/private.html", 0)
    os.chown(f"{node.site_path}/private.html", 1, 1)
    node.start(through=OBEYING)
    single.wait_formed()
    assert single.http("/private.html").status == 404
    reason = {"path": "private.html", "reason": "can't be read: Permission denied"}
    assert left_out(node)["faults"] == {"count": 1, "files": [reason]}
    done = node.run_command("status", "--socket", node.socket_path)
    assert "private.html" in done.stdout and done.returncode != 0
    # Once people can read it, nothing takes it away by itself.
    os.chmod(f"{node.site_path}/private.html", 0o644)
    node.reload()
    single.wait_until(lambda: single.http("/private.html").status == 200, "it is served")
    assert not left_out(node)
    os.chmod(f"{node.site_path}/private.html", 0)
    write(f"{node.site_path}/new.html", "new")
    node.reload()
    single.wait_until(lambda: "private.html" in (node.status().report["site"].get("problem", "")), "it says which file")
    assert single.http("/private.html").status == 200
    assert single.http("/new.html").status == 404


def test_a_site_that_changes_is_served_as_soon_as_it_can_be(single):
    """Without a reload: nobody tells a node that has nothing to serve."""
    node = single.nodes[0]
    hidden = node.site_path + "-whole"
    os.rename(node.site_path, hidden)
    os.makedirs(f"{node.site_path}/.git")
    node.start()
    single.wait_until(lambda: single.http("/", address=node.address).status == 503, "there is nothing to serve")
    write(f"{node.site_path}/index.html", "<h1>here</h1>")
    single.wait_until(lambda: single.http("/", address=node.address).body == b"<h1>here</h1>", "it is found")


def test_a_first_site_is_shown_when_all_of_it_is_copied(single):
    node = single.nodes[0]
    shutil.rmtree(node.site_path)
    os.makedirs(node.site_path)
    node.start()
    single.wait_until(lambda: single.http("/", address=node.address).status == 503, "there is nothing to serve")
    for name in ("index", *map(str, range(18)), "four"):
        write(f"{node.site_path}/{name}.html", name)
        assert single.http("/", address=node.address).status == 503
        time.sleep(0.5)
    single.wait_until(lambda: single.http("/", address=node.address).status == 200, "it is found")
    assert single.http("/four.html", address=node.address).status == 200


def test_a_node_that_reads_its_site_can_be_stopped(single):
    node = single.nodes[0]
    # Takes no room, and many minutes to read.
    with open(f"{node.site_path}/endless.bin", "wb") as file:
        file.truncate(2 << 40)
    node.start()
    single.wait_until(lambda: os.path.exists(f"{node.data_path}/store/format"), "the store is there")
    single.wait_until(lambda: reads(node, "endless.bin"), "it reads the file")
    assert node.stop() == 0


def reads(node, name: str) -> bool:
    """Whether the daemon has a file of this name open."""
    folder = f"/proc/{node.pid}/fd"
    for number in os.listdir(folder):
        try:
            if os.readlink(f"{folder}/{number}").endswith("/" + name):
                return True
        except FileNotFoundError:
            pass
    return False


@pytest.mark.skipif(not os.path.exists("/dev/fuse"), reason="no /dev/fuse here")
def test_a_card_that_does_not_answer_is_no_hung_daemon():
    """It gives the address to another node, feeds the watchdog, and is back when the card is."""
    with Lab(2) as lab:
        node, other = lab.nodes
        with StoppableDisk(node.data_path) as disk, ServiceManager(node, watchdog=2) as manager:
            node.start(environment=manager.environment)
            assert lab.wait_formed(node) is node
            other.start()
            lab.wait_settled()
            disk.stall()
            lab.wait_until(lambda: any("hasn't answered for more than" in reason
                                       for reason in node.status().report["health"]["reasons"]), "it says what is wrong")
            lab.wait_until(lambda: lab.holders() == [other], "the other has the address")
            fed = manager.count("WATCHDOG")
            began = time.monotonic()
            # Longer than a full turn may be old.
            lab.wait_until(lambda: time.monotonic() > began + 9, "a while has passed")
            assert manager.count("WATCHDOG") >= fed + 4
            disk.go_on()
            lab.wait_until(lambda: not node.status().report["health"]["reasons"], "it serves again")
            assert lab.http("/", address=node.address).status == 200
            # A stop doesn't wait for the card either.
            disk.stall()
            lab.wait_until(lambda: node.status().report["health"]["reasons"], "it notices again")
            node.signal(15)
            lab.wait_until(lambda: FLOATING not in lab.addresses_on(node) and not answers(lab, node), "it has stopped")


@pytest.mark.skipif(not os.path.exists("/dev/fuse"), reason="no /dev/fuse here")
def test_a_stop_does_not_wait_for_a_card_that_is_being_tidied():
    """A node removes old files a few seconds after its start. A card that stops answering just then holds that up."""
    with Lab(1) as lab:
        node = lab.nodes[0]
        with StoppableDisk(node.data_path) as disk:
            node.start()
            lab.wait_formed(node)
            disk.stall()
            lab.wait_until(lambda: node.status().report["health"]["reasons"], "it says what is wrong")
            # The old files' time has come by now.
            began = time.monotonic()
            lab.wait_until(lambda: time.monotonic() > began + 4, "a while has passed")
            node.signal(15)
            lab.wait_until(lambda: not answers(lab, node), "it has stopped", timeout=20)


def answers(lab: Lab, node) -> bool:
    try:
        return lab.http("/", address=node.address).status > 0
    except NoAnswer:
        return False
