"""The workflow's steps, with the real gh and apt, against a stand-in for GitHub."""

import hashlib
import json
import re

import pytest
from apt_client import Apt
from blocks import block
from github import RELEASES, GitHub

LATEST = f"{RELEASES}/latest/download"


@pytest.fixture
def github(checkout):
    """The repository has both secrets."""
    checkout.run("image/card/signing-key new ../signing; image/dist/apt-key new ../apt")
    checkout.run("git init --quiet --bare ../origin; git remote add origin ../origin")
    with GitHub() as server:
        for secret, file in (("SIGNING_KEY", "signing"), ("APT_KEY", "apt")):
            server.secrets[f"secrets.{secret}"] = (checkout.path.parent / file).read_text().strip()
        yield server
        server.shutdown()


def succeeds(github: GitHub, *run: object) -> str:
    status, output = github.run_workflow(*run)
    assert status == 0, output
    return output


def offered(github: GitHub) -> str:
    """Downloads what the feed and Imager's list offer, and what the release's text links to. Returns the version."""
    feed = json.loads(github.get(f"{LATEST}/update.json"))
    assert hashlib.sha256(github.get(feed["bundles"][0]["url"])).hexdigest() == feed["bundles"][0]["sha256"]
    (entry,) = json.loads(github.get(f"{LATEST}/os_list.json"))["os_list"]
    assert len(github.get(entry["url"])) == entry["image_download_size"]
    links = re.findall(r"http://[\w./-]+\w", github.published()["body"])
    assert len(links) == 7 and all(github.get(link) for link in links)
    return feed["version"]


def test_a_tag_is_released_then_rebuilt_and_then_followed_by_another(checkout, github, tmp_path):
    checkout.run(block("release.md", "git tag"))
    output = succeeds(github, checkout, "push", "v0.1.0")
    assert offered(github) == "0.1.0"
    assert "PRIVATE KEY" not in output and not (checkout.home / ".config/bramble").exists()
    apt = Apt(tmp_path / "pi", proxy=github.proxy)
    apt.add("bramble.sources", github.get(f"{LATEST}/bramble.sources").decode())
    assert apt.download("bramble") == ("0.1.0", "arm64")

    # The monthly run leaves out what hasn't been tagged.
    checkout.run("git checkout --quiet main; image/card/signing-key new ../next")
    checkout.commit("0.2.0")
    github.secrets["secrets.ALSO_TRUST"] = checkout.run("cat ../next")
    succeeds(github, checkout, "schedule")
    version = offered(github)
    assert re.fullmatch(r"0\.1\.0\+build\d{12}", version)
    assert apt.download("bramble") == (version, "arm64")
    assert {each["name"] for each in github.published()["assets"]} == {path.name for path in checkout.dist.iterdir()}
    checkout.run("rauc info --keyring ../signing .build/dist/*.raucb")
    assert checkout.run("openssl x509 -in ../next") in checkout.run("cat .build/card/root/etc/rauc/keyring.pem")

    checkout.run("git tag v0.2.0 main")
    succeeds(github, checkout, "push", "v0.2.0")
    assert offered(github) == "0.2.0"
    assert apt.download("bramble") == ("0.2.0", "arm64")


def test_a_failed_upload_leaves_the_last_release_on_offer(checkout, github):
    checkout.run("git tag v0.1.0")
    succeeds(github, checkout, "push", "v0.1.0")
    checkout.commit("0.1.1")
    checkout.run("git tag v0.1.1")
    github.refused = "bramble-0.1.1-raspios-arm64.raucb"
    status, output = github.run_workflow(checkout, "push", "v0.1.1")
    assert status != 0 and "Validation Failed" in output and offered(github) == "0.1.0"


@pytest.mark.parametrize("suite, has_built", [("unit ", False), ("cross-start arm64", True)])
def test_nothing_is_published_if_a_test_fails_or_the_program_does_not_start(checkout, github, suite, has_built):
    checkout.run("git tag v0.1.0")
    checkout.variables["FAILING"] = suite
    status, output = github.run_workflow(checkout, "push", "v0.1.0")
    assert status != 0 and not github.releases and checkout.has_built() == has_built, output


def test_a_run_by_hand_publishes_a_tag_that_has_no_release(checkout, github):
    checkout.run("git tag v0.1.0")
    succeeds(github, checkout, "workflow_dispatch")
    assert offered(github).startswith("0.1.0+build")


@pytest.mark.parametrize("secret", ["SIGNING_KEY", "APT_KEY"])
def test_it_fails_without_a_secret_and_makes_no_key(checkout, github, secret):
    del github.secrets[f"secrets.{secret}"]
    checkout.run("git tag v0.1.0")
    status, output = github.run_workflow(checkout, "push", "v0.1.0")
    assert status != 0 and f"no secret {secret}" in output
    assert not checkout.has_built() and not github.releases and not (checkout.home / ".config/bramble").exists()


@pytest.mark.parametrize(
    "tags, complaint", [(["v0.1.1"], "Version.swift says 0.1.0."), (["v0.1.0", "v0.10.0"], "older than v0.10.0")]
)
def test_a_tag_that_nodes_wouldnt_take_is_refused(checkout, github, tags, complaint):
    for tag in tags:
        checkout.run(f"git tag {tag}")
    status, output = github.run_workflow(checkout, "push", tags[0])
    assert status != 0 and complaint in output and not checkout.has_built(), output


def test_the_monthly_run_refuses_a_tag_with_another_version_too(checkout, github):
    checkout.run("git tag v0.3.0")
    status, output = github.run_workflow(checkout, "schedule")
    assert status != 0 and "Version.swift says 0.1.0." in output and not checkout.has_built(), output


def test_the_monthly_run_does_nothing_before_the_first_tag(checkout, github):
    assert "nothing to rebuild" in succeeds(github, checkout, "schedule")
    assert not checkout.has_built() and not github.releases
