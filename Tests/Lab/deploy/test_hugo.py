"""The defaults of a new source, versions of Hugo, and the causes of failed builds."""

import pytest
from deploy import fetcher
from deploy.hugo_releases import LATEST, add_release, serving
from deploy.sources import cluster_of
from harness.git_clone import Clone
from harness.gitea import Gitea
from harness.sandboxes import Sandboxes

SITE = {"hugo.toml": 'theme = "plain"\n', "content/plums.md": "Ripe"}
NETLIFY = '[build]\nbase = "web"\ncommand = "hugo"\npublish = "public"\nenvironment.HUGO_VERSION = "0.150"\n'


@pytest.fixture
def one(single, tmp_path):
    with Gitea(single) as gitea, cluster_of(single) as cluster, serving(tmp_path, gitea) as url:
        cluster.start(BRAMBLE_HUGO_RELEASES=url)
        single.wait_formed()
        yield cluster, gitea.repository("blog")


def test_the_fetcher_reports_the_default_branch_and_the_configuration_files(single):
    with Gitea(single) as gitea, Sandboxes(single.nodes[0]) as sandboxes:
        blog = gitea.repository("blog")
        blog.push(SITE | {"themes/plain/hugo.toml": "", ".github/workflows/a.yml": "a\nb", "docs/index.html": "x"})
        assert fetcher.receive(fetcher.send(sandboxes, blog.url, "list", branch="HEAD")).lines["default"] == ["main"]
        lines = fetcher.receive(fetcher.send(sandboxes, blog.url, "inspect", folder="docs")).lines
        texts = ['hugo.toml\1theme = "plain"\1', ".github/workflows/a.yml\1a\1b"]
        assert "ok" in lines and lines["file"] == ["docs/", "content/", "themes/", "docs/index.html", *texts]


def test_a_new_source_follows_the_default_branch_also_when_it_is_added_again(one):
    cluster, blog = one
    blog.push({"index.html": "leftover"}, branch="master")
    blog.push({"index.html": "pages"}, branch="gh-pages")
    blog.set_default_branch("gh-pages")
    for _ in range(2):
        assert "follows the branch gh-pages" in cluster.bramble("source", "add", blog.url)
        assert cluster.page() == "pages" and cluster.source()["webhook"]


def test_a_start_page_at_the_top_is_published_without_netlifys_build(one):
    cluster, blog = one
    blog.push({"index.html": "plain", "netlify.toml": '[build]\ncommand = "npm run build"\npublish = "dist"\n'})
    assert "Warning: The files are published as they are" in cluster.bramble("source", "add", blog.url)
    assert cluster.page() == "plain"


def test_the_named_hugo_is_downloaded_once_for_all_nodes_and_is_kept(lab, tmp_path):
    with Gitea(lab) as gitea, cluster_of(lab) as cluster:
        blog, host = gitea.repository("blog"), "blog.example.org"
        blog.push({"netlify.toml": NETLIFY, "web/hugo.toml": ""})
        add_release(tmp_path, "0.150.0")
        with serving(tmp_path, gitea) as url:
            cluster.start(BRAMBLE_HUGO_RELEASES=url)
            lab.wait_settled()
            said = cluster.bramble("source", "add", blog.url, "--site", host, "--interval", "1s")
        assert f"DNS record for {host}" in said and f"no trusted certificate for {host}" in said, said
        next(node for node in lab.nodes if "building commit" in node.log()).stop()
        cluster.wait_state("live", blog.push({"netlify.toml": NETLIFY.replace("150", "151")}))
        assert cluster.page(host=host) == f"0.150.0 http://{host}"
        assert "hugo" not in cluster.bramble("sites")


def test_a_hugo_site_gets_the_latest_version_and_a_wrong_checksum_is_refused(one, tmp_path):
    cluster, blog = one
    blog.push(SITE)
    add_release(tmp_path, LATEST)
    assert f"Hugo {LATEST}" in cluster.bramble("source", "add", blog.url, "--interval", "1s")
    for archive in add_release(tmp_path, "0.150.0").parent.glob("*.gz"):
        archive.write_bytes(b"damaged")
    cluster.bramble("config", "set", "source.main-site.hugo_version", "0.150.0")
    assert "checksum is wrong" in cluster.wait_state("unreachable")["problem"]
    assert cluster.page().startswith(f"{LATEST} http://")
    add_release(tmp_path, "0.150.0")
    cluster.lab.wait_until(lambda: cluster.page().startswith("0.150.0"), "the other version has built it")


def test_a_push_gets_its_version_of_hugo_and_its_address(one, tmp_path):
    cluster, _ = one
    clone = Clone(cluster.node)
    clone.environment |= cluster.sandboxes[cluster.node].environment
    clone.commit(SITE)
    words = ("main:sites/blog.example.org", "-o", "build=hugo", "-o", "folder=public", "-o", "hugo_version=0.150")
    assert "Hugo 0.150.0 is missing" in clone.fail(*words)
    add_release(tmp_path, "0.150.0")
    clone.push(*words)
    assert cluster.page(host="blog.example.org") == "0.150.0 http://blog.example.org"


def test_the_status_names_why_a_build_has_failed(one):
    cluster, blog = one
    blog.push(SITE)
    cluster.bramble("source", "add", blog.url, "--build", "sh hugo.sh", "--folder", "public", "--no-wait")
    layout = "themes/plain/layouts/index.html"
    for files, cause in (
        ({"hugo.sh": "no-such-tool"}, "needs the program no-such-tool"),
        ({"hugo.sh": "env other-tool"}, "needs the program other-tool"),
        ({"hugo.sh": "third-tool; true"}, "needs the program third-tool"),
        ({"hugo.sh": "hugo\r\n"}, "Windows line ends"),
        ({"hugo.sh": "./hugo.toml"}, "./hugo.toml isn't executable"),
        ({"hugo.sh": "set -x; : error: secret; echo error.html; echo fatal: sour; false"}, "It says: fatal: sour."),
        ({"hugo.sh": r"printf '\033[31mException: sweet\033[0m\n'; false"}, "It says: Exception: sweet."),
        ({"hugo.sh": "cd web"}, "can't cd to web"),
        ({"hugo.sh": "python3 -m plums"}, "needs the package plums"),
        ({"hugo.sh": "echo 'Error: no jam! Please install it.'; false"}, "It says: no jam."),
        ({"hugo.sh": "hugo", "themes/plain-main/theme.toml": ""}, "The folder themes has: plain-main"),
        ({layout: '{{ errorf "too ripe" }}'}, "too ripe"),
        ({"themes/plain-main/theme.toml": 'min_version = "0.999.0"'}, "too ripe"),
        ({layout: "{{ future }}"}, 'doesn\'t know "future"'),
        ({"themes/plain/theme.toml": 'min_version = "0.999.0"'}, "too old: the site or its theme needs 0.999.0"),
        ({"themes/plain/theme.toml": "", layout: None}, "has found no layout"),
    ):
        commit = blog.push(files)
        cluster.run("source", "deploy")
        assert cause in cluster.wait_state("failed", commit)["problem"]
