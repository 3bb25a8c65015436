"""Publishing by HTTP with a token, with the real curl, tar, zip and sha256sum from the client's place on the wire."""

import json
import os
import subprocess

import pytest
from harness.commands import shell
from harness.releases import all_serve, page, run, write
from harness.small_disks import on_a_disk_of
from harness.uploads import API, curl, known, new_token, pack
from lab import FLOATING, Lab
from node import Node


def begin_upload(lab: Lab, node: Node, token: str, rest: str) -> subprocess.Popen:
    """Sends the first bytes of a site, and then what a script prints."""
    script = (f'(head -c 100 site.tar.gz; {rest}) | '
              f'curl -sST - -H "Authorization: Bearer {token}" http://{node.address}{API}')
    return subprocess.Popen(
        ["nsenter", f"--net=/run/netns/{lab.client}", "--", "bash", "-c", script], cwd=lab.directory,
        stdout=subprocess.PIPE, text=True, start_new_session=True)


def threads(node: Node) -> list[str]:
    """The names of a daemon's threads."""
    found = []
    for thread in os.listdir(f"/proc/{node.pid}/task"):
        try:
            with open(f"/proc/{node.pid}/task/{thread}/comm", encoding="utf-8") as file:
                found.append(file.read().strip())
        except (FileNotFoundError, ProcessLookupError):
            pass
    return found


@pytest.mark.short
def test_an_archive_with_a_token_is_the_site_of_all_nodes(formed):
    lab, leader = formed
    other = lab.backups(leader)[0]
    token = new_token(leader)
    pack(lab, "by zip")
    status, text = curl(lab, None, token, "-T", "site.zip")
    assert (status, text.split(" (")[0]) == (200, "Release 1 is live on 3 nodes"), text
    assert all(page(lab, node) == b"by zip" for node in lab.nodes)
    pack(lab, "by tar")
    status, text = curl(lab, other, token, "--data-binary", "@site.tar.gz", "-H", "Accept: application/json")
    assert status == 200 and json.loads(text)["outcome"]["number"] == 2, text
    assert shell(lab, "mkdir half; echo x >half/other.html; tar cf half.tar -C half .").returncode == 0
    status, text = curl(lab, other, token, "-T", "half.tar", "-H", "Accept: application/json")
    refused = json.loads(text)
    assert status == 409 and refused["ok"] is False and refused["error"] == refused["outcome"]["refusal"], text
    assert all(page(lab, node) == b"by tar" for node in lab.nodes)
    piped = shell(
        lab, f'tar c -C public . | curl -sST - -H "Authorization: Bearer $TOKEN" http://{FLOATING}{API}', TOKEN=token)
    assert "Nothing has changed: Release 2 is live on" in piped.stdout, piped.stdout + piped.stderr
    assert leader.status().report["site"]["releases"][0]["origin"] == "upload with the token laptop"
    assert not any(token in node.log() for node in lab.nodes), "a token is never written down"


def test_a_token_is_valid_on_all_nodes_until_one_of_them_revokes_it(formed):
    lab, leader = formed
    one, other = lab.backups(leader)
    token = new_token(one)
    pack(lab, "first")
    assert curl(lab, other, "bramble_0", "-T", "site.zip")[0] == 401
    assert curl(lab, other, "", "-T", "site.zip")[0] == 401
    again = one.run_command("token", "new", "--name", "laptop", "--socket", one.socket_path)
    assert again.returncode == 1 and not again.stdout and "already" in again.stderr, again.stdout + again.stderr
    off = other
    lab.wait_until(lambda: known(off) == ["laptop"], "all know it")
    off.stop()
    assert run(leader, "token", "revoke", "laptop") == 0
    assert run(leader, "token", "revoke", "laptop") == 1
    lab.wait_until(lambda: known(one) == [], "the others have heard of it")
    assert curl(lab, one, token, "-T", "site.zip")[0] == 401
    off.start()
    seen = set()

    def refused() -> bool:
        seen.add(curl(lab, off, token, "-T", "site.zip")[0])
        return 401 in seen

    lab.wait_until(refused, "the node that was off refuses it")
    assert seen <= {0, 401, 503}, seen
    lab.wait_until(lambda: known(off) == [], "it is gone there, too")
    assert known(leader) == []


def test_a_token_that_is_revoked_during_an_upload_publishes_nothing(formed):
    lab, leader = formed
    other = lab.backups(leader)[0]
    token = new_token(leader)
    pack(lab, "too late")
    before = page(lab, other)
    slow = begin_upload(lab, other, token, "until [ -e revoked ]; do sleep 0.05; done; tail -c +101 site.tar.gz")
    lab.wait_until(lambda: "bramble-upload" in threads(other), "it has begun")
    assert run(leader, "token", "revoke", "laptop") == 0
    write(f"{lab.directory}/revoked", "")
    assert "revoked meanwhile" in slow.communicate(timeout=60)[0]
    assert page(lab, other) == before


def test_what_is_no_whole_site_is_refused_and_changes_nothing(formed):
    lab, leader = formed
    token = new_token(leader)
    pack(lab, "good")
    assert curl(lab, None, token, "-T", "site.zip")[0] == 200
    os.makedirs(f"{lab.directory}/public/large")
    with open(f"{lab.directory}/public/large/noise", "wb") as file:
        file.write(os.urandom(30_000_000))
    pack(lab, "never seen")
    broken = shell(
        lab, f'timeout 1 curl -sST site.tar.gz --limit-rate 4M -H "Authorization: Bearer $TOKEN" http://{FLOATING}{API}',
        TOKEN=token)
    assert broken.returncode == 124, broken.stdout + broken.stderr
    write(f"{lab.directory}/garbage", "this is no archive" * 1000)
    for name, expected in {"garbage": "isn't an archive", "/dev/null": "No data came"}.items():
        status, text = curl(lab, None, token, "-T", name)
        assert status == 422 and expected in text and "Nothing was published" in text, text
    shell(lab, "head -c 20000000 site.tar.gz > half.tar.gz; mkdir wrong; echo x > wrong/x; tar cf wrong.tar -C wrong .")
    assert curl(lab, None, token, "-T", "half.tar.gz")[0] == 422
    status, text = curl(lab, None, token, "-T", "wrong.tar")
    assert status == 409 and "add ?force to the URL" in text, text
    lab.stays_true(lambda: all(page(lab, node) == b"good" for node in lab.nodes), "the good site stays", 1)
    assert leader.status().report["site"]["number"] == 1
    assert curl(lab, None, token, "-T", "wrong.tar", place="?force")[0] == 200
    assert lab.http("/x").body == b"x\n"


def test_nothing_is_sent_for_nothing(formed):
    lab, leader = formed
    token = new_token(leader)
    with open(f"{lab.directory}/large", "wb") as file:
        file.truncate(1 << 43)
    for word, expected in {"wrong": 401, token: 507}.items():
        status, text = curl(lab, leader, word, "-T", "large", "-w", "%{size_upload}\n%{http_code}", "-o", "/dev/null")
        assert (status, text) == (expected, "0"), text
    assert curl(lab, leader, token, "-T", "large", "-H", "X-Forwarded-For: 10.0.0.1")[0] == 403
    write(f"{lab.directory}/small", "small")
    status, text = curl(lab, leader, token, "-F", "file=@small")
    assert status == 422 and "curl -T" in text, text
    status, text = curl(lab, leader, token, "-T", "large", place="/")
    assert status == 404 and "without a slash" in text, text
    other = lab.backups(leader)[0]
    said = [curl(lab, other, f"guess{number}", "-T", "small", "-H", "Accept: application/json") for number in range(11)]
    assert [status for status, _ in said] == [401] * 10 + [429] and "refusal" in json.loads(said[0][1])["outcome"], said
    assert curl(lab, other, token, "-T", "small")[0] == 429, "a right one among many guesses is not told from them"


def test_a_list_of_the_files_saves_sending_what_is_there(formed):
    lab, leader = formed
    token = new_token(leader)
    os.makedirs(f"{lab.directory}/public")
    with open(f"{lab.directory}/public/large", "wb") as file:
        file.write(os.urandom(3_000_000))
    pack(lab, "old")
    assert curl(lab, None, token, "-T", "site.tar.gz")[0] == 200
    write(f"{lab.directory}/public/index.html", "new")
    write(f"{lab.directory}/public/odd\nname\\.html", "odd")
    assert curl(lab, None, token, "-T", "/dev/null", place="/list")[0] == 422
    # As the manual has it; and counted.
    sent = shell(lab, """
        cd public
        find . -type f -print0 | xargs -0 sha256sum > ../list
        curl -fsST ../list -H "Authorization: Bearer $TOKEN" $API/missing | tee ../missing | tar cz -T - | tee ../rest |
            curl -sST - --fail-with-body -H "Authorization: Bearer $TOKEN" $API/files
        curl -sST ../list --fail-with-body -H "Authorization: Bearer $TOKEN" $API/list
        """, TOKEN=token, API=f"http://{FLOATING}{API}")
    assert "Release 2 is live on 3 nodes" in sent.stdout and sent.returncode == 0, sent.stdout + sent.stderr
    with open(f"{lab.directory}/missing", encoding="utf-8") as file:
        assert sorted(file.read().splitlines()) == ["./index.html", "./odd\\nname\\\\.html"]
    assert os.path.getsize(f"{lab.directory}/rest") < 1000, "only what has changed was sent"
    all_serve(lab, "new")
    assert lab.http("/odd%0Aname%5C.html").body == b"odd" and len(lab.http("/large").body) == 3_000_000
    write(f"{lab.directory}/public/more/about.html", "changed")
    shell(lab, "cd public && find . -type f -print0 | xargs -0 sha256sum > ../list")
    status, text = curl(lab, None, token, "-T", "list", place="/list")
    assert status == 409 and "1 file of the list" in text, text
    assert lab.http("/more/about.html").body == b"about"


def test_a_site_that_does_not_fit_is_refused_and_leaves_the_room_free(single):
    node = single.nodes[0]
    node.start(through=on_a_disk_of(node, "40m"))
    single.wait_until(lambda: page(single, node), "it serves")
    before = page(single, node)
    token = new_token(node)
    # Its size isn't known before it comes.
    sent = shell(single, f"""
        mkdir large; echo large > large/index.html; head -c 60000000 /dev/urandom > large/noise
        tar c -C large . | curl -sST - -H "Authorization: Bearer $TOKEN" -w '%{{http_code}}' http://{node.address}{API}
        """, TOKEN=token)
    assert "larger card" in sent.stdout and sent.stdout.endswith("507"), sent.stdout + sent.stderr
    pack(single, "fits")
    assert page(single, node) == before
    status, text = curl(single, node, token, "-T", "site.zip")
    assert status == 200 and page(single, node) == b"fits", text


def test_a_node_that_stops_says_so(single):
    single.start()
    node = single.nodes[0]
    single.wait_until(lambda: page(single, node), "it serves")
    token = new_token(node)
    pack(single, "late")
    slow = begin_upload(single, node, token, "until [ -e stopped ]; do sleep 0.05; done")
    single.wait_until(lambda: "bramble-upload" in threads(node), "it has begun")
    assert node.stop() == 0, node.log()
    write(f"{single.directory}/stopped", "")
    assert "This node is stopping" in slow.communicate(timeout=60)[0]
