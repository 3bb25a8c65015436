"""Cloudflare prefers the nearest connector, and refuses requests of more than 100 MB."""

import hashlib
import os
import subprocess
import sys

from harness.links import entries, wait_linked
from harness.tunnel_edge import MAX_BODY
from harness.tunnels import LINK, LINK_SECRET, SITE, Cloudflare, add_cloudflare, systemd, token, wait_connected
from node import PROJECT

sys.path.append(f"{PROJECT}/Tests/Manual")

from blocks import block  # noqa: E402

API = f"https://{SITE}/.bramble/api/site"


def test_homes_that_linked_at_the_shared_name_are_told_a_fix_that_works(internet):
    cloudflare = Cloudflare(internet)
    home, parents = (internet.add_home(name, cgnat=True, forward=()) for name in ("home", "parents"))
    internet.start()

    def wait_both_say(text):
        def problems():
            return [entries(a.nodes[0])[b.name].get("problem", "") for a, b in ((home, parents), (parents, home))]

        internet.wait_until(lambda: all(text in problem for problem in problems()), f"both say: {text}", 120)

    with systemd(home, parents):
        add_cloudflare(home)
        home.publish({"index.html": "first"})
        invited = home.nodes[0].run("home", "invite", "parents", "--address", SITE)
        parents.bramble("home", "join", invited.stdout.strip(), "--yes")
        wait_connected(parents)
        assert "the link will break" in invited.stderr
        internet.wait_until(lambda: "home_address" in str(home.nodes[0].status().report), "there is a warning")
        home.nodes[0].stop()
        home.nodes[0].start(write=False)
        wait_both_say("belongs to a tunnel that both homes run")

        refused = home.nodes[0].run("tunnel", "add", "this-home", typed=token())
        assert refused.returncode != 0 and "token of another tunnel" in refused.stderr
        cloudflare.configure("http://localhost:7399", (LINK_SECRET,), LINK)
        home.bramble("tunnel", "add", "this-home", typed=token(LINK_SECRET))
        for place in (home, parents):
            place.bramble("home", "address", "home", "--address", LINK)
        wait_both_say("Check the port of its service")
        cloudflare.configure("http://localhost:7388", (LINK_SECRET,), LINK)
        wait_linked(home, parents)

        parents.publish({"index.html": "large", "film.mp4": os.urandom(MAX_BODY + 1_000_000)})
        home.wait_until(lambda: home.http().body == b"large", "more than the limit has crossed", 600)
        assert [each["name"] for each in parents.json("tunnel", "list")] == ["cloudflare"]
        assert "this-home" not in str(parents.nodes[0].status().report)
        assert "home_address" not in str(home.nodes[0].status().report)


def test_an_upload_above_the_limit_arrives_in_parts(internet, tmp_path):
    Cloudflare(internet)
    home = internet.add_home("home", 3, forward=())
    internet.start()
    (tmp_path / "public").mkdir()
    (tmp_path / "public/index.html").write_text("in parts", encoding="ascii")
    (tmp_path / "public/film.mp4").write_bytes(os.urandom(MAX_BODY + 1_000_000))
    secret = home.bramble("token", "new", "--name", "ci").split()[0]

    def run(script):
        done = internet.visitor.run("sh", "-ec", f"cd {tmp_path}; TOKEN={secret}\n{script}", timeout=600)
        return done.stdout + done.stderr

    curl = 'curl -sS -H "Authorization: Bearer $TOKEN"'
    with systemd(home):
        add_cloudflare(home)
        assert "413" in run(f"tar cf site.tar -C public .; {curl} -T site.tar {API}")
        assert "413" in run(f"cat site.tar | {curl} -T - {API}")
        assert "is live" in run(block("upload.md", "split -b"))
        assert home.http().body == b"in parts"

        def send(number, retries=5, api=API):
            checksum = hashlib.sha256(b"something else").hexdigest()
            return run(f"{curl} --retry {retries} -T part {api}/parts/{checksum}/{number}/2")

        (tmp_path / "part").write_bytes(bytes(1000))
        assert "doesn't have the earlier parts" in send(2, retries=0)
        assert "Part 1 of 2" in send(1)
        assert "checksum" not in send(2, api=f"{API}/files"), "another destination has its own parts"
        assert "don't match the checksum" in send(2)
        home.bramble("config", "set", "http.max_upload", "1KB")
        assert "Part 1 of 2" in send(1) and "together are larger" in send(2)


def test_an_upload_in_parts_starts_again_when_the_tunnel_moves_to_another_node(internet, tmp_path):
    home = internet.add_home("home", 2, forward=())
    internet.start()
    (tmp_path / "public").mkdir()
    (tmp_path / "public/index.html").write_text("moved", encoding="ascii")
    (tmp_path / "public/film.mp4").write_bytes(os.urandom(120_000))
    secret = home.bramble("token", "new", "--name", "ci").split()[0]
    first, second = (node.address for node in home.nodes)
    script = f"""TOKEN={secret}; NODE={first}
        curl() {{ command curl "$@" --retry 2 --connect-to ::$NODE: && NODE={second}; }}
        {block("upload.md", "split -b").replace("50m", "50k").replace(f"https://{SITE}", "http://bramble.local")}"""
    command = ["nsenter", f"--net=/run/netns/{home.client}", "sh", "-ec", script]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == 0 and "doesn't have the earlier parts" in done.stdout, done
    home.wait_until(lambda: home.http().body == b"moved", "it is live")
