"""Repositories and buckets as providers offer them: by name, over HTTPS, to a home behind a router."""

import json
import os

import pytest
from deploy.bucket_sources import MARKER, upload
from deploy.mirrors import add, tags, wait_state
from deploy.sources import cluster_of, source
from deploy.tls_front import TLSFront
from harness.certificates import make_certificate
from harness.garage import BUCKET, KEY_ID, PROXY_PORT, S3_PORT, SECRET, garage
from harness.gitea import HTTP_PORT, USER, Gitea
from harness.hugo_site import HUGO_SITE, HUGO_THEME

GIT, S3 = "git.example.org", "s3.example.org"


def untrusted_certificate(folder, name):
    make_certificate(str(folder), name)
    return f"{folder}/cert.pem", f"{folder}/key.pem"


def test_a_token_fetches_submodules_and_lfs_over_https_and_never_from_an_untrusted_server(internet, tmp_path):
    host, home = internet.add_host("git", GIT), internet.add_home("home")
    front = TLSFront(host, HTTP_PORT)
    with Gitea(home, host.namespace, host.address) as gitea, cluster_of(home) as cluster:
        blog, theme = gitea.repository("blog", private=True), gitea.repository("theme", private=True)
        # People often have their submodules by SSH, and give the cluster only a token.
        blog.add_submodule("themes/plain", f"git@{GIT}:{USER}/theme.git", theme.push(HUGO_THEME))
        blog.use_lfs("*.jpg")
        blog.push(HUGO_SITE, "Write about plums")
        token = gitea.token()
        cluster.start()
        node = home.wait_formed()
        words = ("add", f"https://{GIT}/{USER}/blog", "--build", "hugo", "--folder", "public", "--interval", "1s")

        front.start(*untrusted_certificate(tmp_path, GIT))
        said = source(node, *words, "--token", typed=token + "\n", status=1)
        assert "certificate that this node doesn't trust" in said, said
        front.start(*internet.certificate("other.example.org"))
        assert "certificate that this node doesn't trust" in source(node, "deploy", status=1)
        assert front.requests == []

        front.start(*internet.certificate(GIT))
        said += source(node, "deploy")
        assert "Write about plums" in cluster.page("/plums/") and cluster.page("/plum.jpg") == "a picture"
        assert [line for line in front.requests if "/info/lfs/objects/" in line and " GET " in line], front.requests
        assert [line for line in front.requests if line.startswith("HTTP/2")]

        # The old address of a renamed repository redirects.
        commit = blog.commit({"static/new.txt": "new"})
        gitea.api("PATCH", f"/repos/{USER}/blog", {"name": "garden"})
        blog.git("push", blog.git("remote", "get-url", "origin").replace("/blog.git", "/garden.git"), "main")
        cluster.wait_state("live", commit)
        assert cluster.page("/new.txt") == "new"

        assert "SSH address" in source(node, "trust", status=1)
        refused = source(node, *words, "--token", typed="0" * 40, status=1)
        assert "whether the token has expired" in refused, refused
        assert token not in said + refused + node.log() + source(node, "log") + json.dumps(node.status().report)


@pytest.mark.parametrize("addressing", ["path", "host"])
def test_a_mirror_sends_over_https_and_never_to_an_untrusted_server(internet, tmp_path, addressing):
    name = S3 if addressing == "path" else f"{BUCKET}.{S3}"
    host, home = internet.add_host("provider", name), internet.add_home("home")
    front = TLSFront(host, PROXY_PORT)
    internet.start()
    node = home.nodes[0]
    files = {"index.html": "home", "a b+ü%20?.txt": "odd", "empty": "", "large": os.urandom(9_000_000)}
    home.publish(files | {"old.txt": "old"})
    with garage(home, host.namespace, host.address) as bucket:
        add(node, bucket, endpoint=f"https://{S3}:{S3_PORT}", addressing=addressing)
        assert "may need http://" in wait_state(node, "failing")["problem"]
        front.start(*untrusted_certificate(tmp_path, name))
        add(node, bucket, endpoint=f"https://{S3}", addressing=addressing)
        assert node.run("mirror", "sync").returncode == 1
        assert "certificate isn't trusted" in wait_state(node, "failing")["problem"] and front.requests == []

        front.start(*internet.certificate(name))
        home.bramble("mirror", "sync")
        home.publish(files)
        home.bramble("mirror", "sync")
        assert bucket.objects().keys() == files.keys() and bucket.get("large").body == files.pop("large")
        assert tags(files).items() <= bucket.objects().items()


def test_a_command_adds_a_bucket_over_https_as_a_source(internet):
    host, home = internet.add_host("provider", S3), internet.add_home("home")
    TLSFront(host, PROXY_PORT).start(*internet.certificate(S3))
    internet.start()
    node = home.nodes[0]
    with garage(home, host.namespace, host.address) as bucket:
        large = os.urandom(9_000_000)
        upload(bucket, {"index.html": "one", "a b+ü.txt": "odd", "large": large}, "blog/")
        upload(bucket, {"index.html": "other"}, "blog2/")
        options = ("--endpoint", f"https://{S3}", "--key-id", KEY_ID, "--marker", MARKER)
        said = source(node, "add", f"s3://{BUCKET}/blog", *options, typed="wrong", status=1)
        assert "the key is wrong" in said, said
        assert "has no marker" in source(node, "add", f"s3://{BUCKET}/blag", *options, typed=SECRET, status=1)
        assert "has no files" in source(node, "add", f"s3://{BUCKET}/blag", *options[:4], typed=SECRET, status=1)
        said += source(node, "add", f"s3://{BUCKET}/blog", *options, typed=SECRET + "\n")
        assert "as the main site" in said and "webhook" not in said, said
        pages = [home.http(path, node.address).body for path in ("/", "/a%20b+%C3%BC.txt", "/large")]
        assert pages == [b"one", b"odd", large] and home.http(f"/{MARKER}", node.address).status == 404

        words = ("add", f"s3://{BUCKET}/blog2/", *options, "--site", "blog.example.org", "--json")
        added = json.loads(source(node, *words, typed=SECRET))["source"]
        assert (added["name"], added["state"]) == ("blog-example-org", "live")
        assert home.http("/", node.address, headers={"Host": "blog.example.org"}).body == b"other"
        said += source(node, "list") + home.bramble("releases") + home.bramble("config", "show")
        assert f"s3://{BUCKET}/blog2" in said and SECRET not in said + node.log()
