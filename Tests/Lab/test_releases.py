"""Publishing on one node: every node serves the same release, and no old page comes back."""

import json
import os
import subprocess

import pytest
from harness.releases import WELCOME, all_serve, page, publish, releases, run, write
from lab import Lab, new_key
from namespace import firewall
from node import NoAnswer, Node


def test_a_change_on_one_node_is_on_all(formed):
    lab, leader = formed
    publish(lab.backups(leader)[0], "first")
    all_serve(lab, "first")
    publish(lab.backups(leader)[1], "second")
    all_serve(lab, "second")


@pytest.mark.promise(3)
def test_a_node_that_was_off_catches_up_before_it_leads(formed):
    lab, leader = formed
    off = lab.backups(leader)[0]
    publish(leader, "old")
    all_serve(lab, "old")
    off.stop()
    publish(leader, "new")
    all_serve(lab, "new", leader, lab.backups(leader)[1])
    off.start()
    seen = set()

    def caught_up() -> bool:
        try:
            seen.add(page(lab, off))
        except NoAnswer:
            pass
        return b"new" in seen

    lab.wait_until(caught_up, "it has caught up")
    assert b"old" not in seen
    for node in lab.nodes:
        if node is not off:
            node.kill()
    lab.wait_until(lambda: lab.http("/").body == b"new", "it leads with the new page")


def test_who_asks_whether_a_node_is_healthy_hears_the_truth_from_its_first_moment(formed):
    lab, leader = formed
    node = lab.backups(leader)[0]
    seen = set()
    for change in (None, "newer"):
        node.stop()
        if change:
            publish(leader, change)
            all_serve(lab, change, leader, lab.backups(leader)[1])
            # It can't get the release yet, so that the first moment lasts.
            firewall(node, "tcp dport 7374 drop;")
        node.start()

        def is_open() -> bool:
            try:
                health = lab.http("/.bramble/health", address=node.address).status
                answer = lab.http("/", address=node.address).status
            except NoAnswer:
                return False
            seen.add((health, answer))
            if answer == 503:
                firewall(node)
            return health == 200 and node.status().report["health"]["serving"]

        lab.wait_until(is_open, "it serves")
    assert (200, 503) not in seen, "a load balancer would have sent visitors to a node that turns them away"
    assert {(503, 503), (200, 200)} <= seen, seen


def test_a_new_card_gets_the_site_and_never_shows_its_own(formed):
    lab, leader = formed
    publish(leader, "ours")
    all_serve(lab, "ours")
    card = lab.add_node(site=WELCOME)
    card.start()
    seen = set()

    def has_come() -> bool:
        try:
            seen.add(page(lab, card))
        except NoAnswer:
            pass
        return b"ours" in seen

    lab.wait_until(has_come, "the card serves the cluster's site")
    assert seen <= {b"", b"ours"}


def test_nodes_with_the_first_page_take_the_site_that_one_of_them_has():
    with Lab(3, site=WELCOME) as lab:
        write(f"{lab.nodes[1].site_path}/index.html", "mine")
        lab.start()
        all_serve(lab, "mine")
        lab.wait_formed()


def test_a_site_copied_into_a_folder_goes_live_by_itself_as_long_as_there_is_none():
    with Lab(3, site=WELCOME) as lab:
        lab.start()
        leader = lab.wait_formed()
        one, other = lab.backups(leader)
        write(f"{other.site_path}/photo.html", "not a site yet")
        write(f"{lab.directory}/public/index.html", "mine")
        write(f"{lab.directory}/public/film.mp4", "film" * 100000)
        subprocess.run(["rsync", "-a", f"{lab.directory}/public/", f"{one.site_path}/"], check=True)
        all_serve(lab, "mine")
        assert all(lab.http("/film.mp4", address=node.address).status == 200 for node in lab.nodes)
        assert lab.http("/photo.html").status == 404
        write(f"{one.site_path}/index.html", "changed")
        lab.stays_true(lambda: lab.http("/").body == b"mine", "from now on a reload publishes", 25)


def test_a_card_from_another_cluster_brings_its_site_along_and_no_more(formed):
    lab, leader = formed
    for text in ("one", "two"):
        publish(leader, text)
        all_serve(lab, text)
    other = lab.add_node({"cluster": {"key": new_key()}, "floating": {"addresses": []}})
    other.start()
    lab.wait_until(lambda: page(lab, other), "it serves its own site")
    for text in ("a", "b", "c", "d", "e"):
        publish(other, text)
        all_serve(lab, text, other)
    other.stop()
    other.configuration["cluster"]["key"] = lab.key
    other.configuration["floating"]["addresses"] = leader.configuration["floating"]["addresses"]
    other.start()
    all_serve(lab, "two")
    lab.stays_true(lambda: lab.http("/").body == b"two", "the cluster's site stays", 3)
    brought = [release for release in releases(leader) if "number" not in release]
    assert brought, "the newcomer's releases are on the list"
    done = leader.run_command("rollback", brought[0]["release"][:8], "--socket", leader.socket_path)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.promise(2)
def test_after_a_split_the_higher_release_wins_and_the_other_is_on_the_list(formed):
    lab, leader = formed
    alone, rest = leader, lab.backups(leader)
    lab.blackhole(alone)
    publish(alone, "one side")
    lab.wait_until(lambda: releases(alone), "it publishes alone")
    publish(rest[0], "other side")
    all_serve(lab, "other side", *rest)
    publish(rest[0], "other side again")
    all_serve(lab, "other side again", *rest)
    lab.unblackhole(alone)
    all_serve(lab, "other side again")
    lab.wait_until(lambda: numbers(rest[1]) in ([2, 1, 1, None], [3, 2, 2, 1]), "the list has both sides")


@pytest.mark.short
def test_going_back_and_removing(formed):
    lab, leader = formed
    one, two = lab.backups(leader)
    for text in ("first", "secret", "third"):
        publish(leader, text)
        all_serve(lab, text)
    # The last is the nodes' initial site. It has a number if it was published for a node that was slow to read its own.
    assert numbers(one) in ([3, 2, 1, None], [4, 3, 2, 1])
    third, secret, first, _ = numbers(one)
    assert run(one, "rollback", str(first)) == 0
    all_serve(lab, "first")
    assert numbers(two)[0] == third + 1
    assert run(two, "releases", "remove", str(third + 1)) == 1, "the current one stays"
    assert run(two, "releases", "remove", str(secret)) == 0
    lab.wait_until(lambda: all("secret" not in contents(node) for node in lab.nodes), "its file is gone everywhere")
    assert run(one, "rollback", str(secret)) == 1


def test_a_folder_that_is_older_than_the_site_undoes_nothing(formed):
    lab, leader = formed
    other = lab.backups(leader)[0]
    write(f"{leader.site_path}/about.html", "old about")
    publish(leader, "old")
    all_serve(lab, "old")
    # The other node's folder has never been read since, and one page in it is changed.
    write(f"{other.site_path}/new.html", "new")
    other.reload()
    lab.wait_until(lambda: "would undo newer changes" in (other.status().report["site"].get("problem", "")), "it says so")
    assert "index.html" in other.status().report["site"]["problem"]
    assert page(lab, other) == b"old"
    done = other.run_command("publish", "--force", other.site_path, "--socket", other.socket_path)
    assert done.returncode == 0, done.stdout + done.stderr
    lab.wait_until(lambda: lab.http("/new.html").body == b"new", "by force it is published as it is")


def test_a_folder_is_older_also_after_going_back_and_forth(formed):
    lab, leader = formed
    other = lab.backups(leader)[0]
    folder = f"{lab.directory}/public"
    for text in ("old", "new"):
        for name in ("index", "about"):
            write(f"{folder}/{name}.html", text)
        assert run(leader, "publish", folder) == 0
        if text == "old":
            assert run(other, "checkout", other.site_path) == 0
    assert run(leader, "rollback") == 0 and run(leader, "rollback") == 0
    all_serve(lab, "new")
    write(f"{other.site_path}/index.html", "changed")
    other.reload()
    lab.wait_until(lambda: "would undo newer changes" in (other.status().report["site"].get("problem", "")), "it says so")
    assert run(other, "checkout", other.site_path, "--force") == 0
    assert not other.status().report["site"].get("problem"), "what was wrong with the folder is gone"


def test_a_page_that_somebody_took_back_does_not_return_with_another(formed):
    lab, leader = formed
    for text in ("good", "bad"):
        write(f"{leader.site_path}/index.html", text)
        leader.reload()
        all_serve(lab, text)
    assert run(leader, "rollback") == 0
    all_serve(lab, "good")
    write(f"{leader.site_path}/about.html", "new")
    leader.reload()
    lab.wait_until(lambda: "would undo newer changes" in (leader.status().report["site"].get("problem", "")), "it says so")
    assert page(lab, leader) == b"good"
    write(f"{leader.site_path}/index.html", "better")
    leader.reload()
    all_serve(lab, "better")


@pytest.mark.short
def test_a_command_publishes_a_folder(formed):
    lab, leader = formed
    folder = os.path.join(lab.directory, "public")
    write(f"{folder}/index.html", "by command")
    done = leader.run_command("publish", folder, "--socket", leader.socket_path)
    assert done.returncode == 0 and "live on 3 nodes" in done.stdout, done.stdout + done.stderr
    assert all(page(lab, node) == b"by command" for node in lab.nodes)


def test_the_wrong_folder_does_not_become_the_first_site():
    with Lab(1, site=WELCOME) as lab:
        lab.start()
        node = lab.nodes[0]
        lab.wait_until(lambda: b"ramble" in page(lab, node), "it serves the first page")
        write(f"{lab.directory}/home/passwords.txt", "secret")
        refused = node.run_command("publish", f"{lab.directory}/home", "--socket", node.socket_path)
        assert refused.returncode == 1 and "no index.html" in refused.stderr, refused.stdout + refused.stderr
        assert lab.http("/passwords.txt", address=node.address).status == 404


def test_the_site_folder_is_protected_also_if_somebody_writes_its_path(formed):
    lab, leader = formed
    other = lab.backups(leader)[0]
    write(f"{other.site_path}/index.html", "old")
    write(f"{other.site_path}/more.html", "old")
    done = other.run_command("publish", other.site_path, "--socket", other.socket_path)
    assert done.returncode == 0, done.stdout + done.stderr
    write(f"{lab.directory}/new/index.html", "new")
    write(f"{lab.directory}/new/more.html", "new")
    done = leader.run_command("publish", f"{lab.directory}/new", "--socket", leader.socket_path)
    assert done.returncode == 0, done.stdout + done.stderr
    write(f"{other.site_path}/more.html", "changed")
    other.reload()
    lab.wait_until(lambda: "would undo newer changes" in (other.status().report["site"].get("problem", "")), "it says so")
    assert page(lab, other) == b"new"
    done = other.run_command("publish", other.site_path, "--socket", other.socket_path)
    assert done.returncode == 0 and page(lab, leader) == b"old", "who names a folder gets it published as it is"


def test_a_node_that_lacks_the_release_is_named(formed):
    lab, leader = formed
    off = lab.backups(leader)[0]
    write(f"{lab.directory}/new/index.html", "new")
    off.kill()
    lab.wait_until(lambda: leader.status().members[off.name] == "dead", "it counts as dead")
    done = leader.run_command("publish", f"{lab.directory}/new", "--socket", leader.socket_path)
    assert done.returncode == 0 and f"Not yet on {off.name}" in done.stdout, done.stdout + done.stderr
    again = leader.run_command("publish", f"{lab.directory}/new", "--socket", leader.socket_path)
    assert again.returncode == 0 and "Nothing has changed" in again.stdout, again.stdout + again.stderr


def test_a_folder_is_brought_up_to_date_before_it_is_edited(formed):
    lab, leader = formed
    other = lab.backups(leader)[0]
    write(f"{lab.directory}/new/index.html", "new")
    write(f"{lab.directory}/new/sub/more.html", "new")
    publish(leader, "old")
    all_serve(lab, "old")
    assert run(leader, "publish", f"{lab.directory}/new") == 0
    different = leader.run_command("diff", "--json", "--socket", leader.socket_path)
    assert different.returncode == 0, different.stderr
    difference = json.loads(different.stdout)
    assert "index.html" in difference["changed"] and difference["added"] == ["sub/more.html"], difference
    write(f"{other.site_path}/sub/more.html", "mine")
    done = other.run_command("checkout", other.site_path, "--socket", other.socket_path)
    assert done.returncode == 0 and "sub/more.html" in done.stdout, done.stdout + done.stderr
    with open(f"{other.site_path}/index.html", encoding="utf-8") as file:
        assert file.read() == "new"
    other.reload()
    lab.wait_until(lambda: lab.http("/sub/more.html").body == b"mine", "only what was edited there has changed")
    assert page(lab, other) == b"new"


def numbers(node: Node) -> list[int | None]:
    """The numbers of the releases on a node's list."""
    return [release.get("number") for release in releases(node)]


def contents(node: Node) -> set[str]:
    """What is in the files of a node's store."""
    found = set()
    for folder, _, names in os.walk(f"{node.data_path}/store/objects"):
        for name in names:
            try:
                with open(os.path.join(folder, name), encoding="utf-8", errors="replace") as file:
                    found.add(file.read())
            except FileNotFoundError:  # collected meanwhile
                continue
    return found
