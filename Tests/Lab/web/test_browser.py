"""A real browser looks at a real site, and goes on after a takeover."""

import pytest
from harness.chromium import Chromium, PageError
from harness.https import authority
from harness.hugo_site import build
from lab import FLOATING, Lab
from node import Node

pytestmark = pytest.mark.xdist_group("busy")
NAMES = {"bramble.local": FLOATING}
# In the page: whether the film plays at a second that was never loaded.
SEEK = """
const film = document.querySelector("video");
film.currentTime = SECOND;
await new Promise((done, failed) => { film.onseeked = done; film.onerror = () => failed(film.error.message); });
return film.readyState >= 2 && film.videoWidth === 160;
"""


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp("hugo")
    build(f"{folder}/source", f"{folder}/site")
    return f"{folder}/site"


@pytest.fixture
def cluster(site):
    with Lab(3, site=site) as lab:
        lab.start()
        lab.wait_settled()
        yield lab


def answers(browser: Chromium) -> list[dict]:
    """All answers that the site has given."""
    return [
        event["response"]
        for event in browser.told("Network.responseReceived")
        if event["response"]["url"][:5] == "https"
    ]


def open_site(browser: Chromium) -> None:
    browser.open("https://bramble.local/")
    assert browser.run("return getComputedStyle(document.querySelector('h1')).color") == "rgb(0, 100, 0)"
    assert browser.run("return document.querySelector('img').naturalWidth") == 64


def test_a_site_has_no_warnings_and_its_film_can_be_searched(cluster):
    trusted = authority(cluster, cluster.nodes[0])
    with Chromium(cluster.client, f"{cluster.directory}/browser", NAMES, trusted) as browser:
        open_site(browser)
        browser.open("https://bramble.local/posts/first/")
        for second in (50, 10, 30):
            assert browser.run(SEEK.replace("SECOND", str(second)))
        found = answers(browser)
        assert {(answer["protocol"], answer["securityState"]) for answer in found} == {("h2", "secure")}
        assert {answer["status"] for answer in found} == {200, 206}
        assert browser.told("Log.entryAdded") == browser.told("Runtime.exceptionThrown") == []


def test_a_browser_that_does_not_know_the_cluster_warns(cluster):
    with Chromium(cluster.client, f"{cluster.directory}/browser", NAMES) as browser:
        with pytest.raises(PageError, match="ERR_CERT_AUTHORITY_INVALID"):
            browser.open("https://bramble.local/")


def server_of(lab: Lab, browser: Chromium) -> Node:
    name = browser.run("return (await fetch('/', {cache: 'no-store'})).headers.get('x-served-by')")
    return next(node for node in lab.nodes if node.name == name)


def test_a_film_goes_on_when_its_node_is_killed(cluster):
    leader = cluster.wait_formed()
    trusted = authority(cluster, leader)
    with Chromium(cluster.client, f"{cluster.directory}/browser", NAMES, trusted) as browser:
        browser.open("https://bramble.local/posts/first/")
        browser.run("await document.querySelector('video').play()")
        victim = server_of(cluster, browser)
        victim.kill()
        assert browser.run(SEEK.replace("SECOND", "50"))
        assert browser.run("return document.querySelector('video').paused") is False
        assert server_of(cluster, browser) is not victim


def test_a_reader_goes_on_when_its_node_is_unplugged(cluster):
    leader = cluster.wait_formed()
    trusted = authority(cluster, leader)
    with Chromium(cluster.client, f"{cluster.directory}/browser", NAMES, trusted) as browser:
        open_site(browser)
        victim = server_of(cluster, browser)
        cluster.pull(victim)
        browser.open("https://bramble.local/posts/second/")
        assert browser.run("return document.querySelector('img').naturalWidth") == 64
        assert server_of(cluster, browser) is not victim
