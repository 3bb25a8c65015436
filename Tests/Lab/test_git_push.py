"""A site that is pushed with git: the hook publishes it on all nodes, or git takes nothing and says why."""

import json
import os
import subprocess
from pathlib import Path

import pytest
from harness.git_clone import ENVIRONMENT, SCRIPTS, Clone
from lab import Lab
from node import Node


def pages(lab: Lab, path: str = "/") -> set[bytes]:
    """What the nodes show, each at its own address."""
    answers = [lab.http(path, address=node.address) for node in lab.nodes]
    return {answer.body if answer.status == 200 else b"" for answer in answers}


def origins(node: Node) -> list[str]:
    """Where the releases come from, the newest first."""
    done = node.run_command("releases", "--json", "--socket", node.socket_path)
    return [release.get("origin", "") for release in json.loads(done.stdout)]


@pytest.fixture
def one():
    """A node that serves a page."""
    with Lab(1) as lab:
        lab.start()
        lab.wait_until(lambda: lab.http("/", address=lab.nodes[0].address).status == 200, "it serves a page")
        yield lab, lab.nodes[0]


def configure(node: Node, **settings: str) -> None:
    node.configuration["git"] = settings
    node.write_configuration()


@pytest.mark.short
def test_a_push_is_live_on_all_nodes(formed):
    lab, leader = formed
    clone = Clone(lab.backups(leader)[0])
    commit = clone.commit({"index.html": "pushed", ".env": "secret", "about/index.html": "about"})
    said = clone.push("main")
    assert "remote: Release 1 is live on " in said, said
    # The push waits three seconds for slow nodes, and then names them.
    if "live on 3 nodes" not in said:
        assert "still getting the files" in said, said
        lab.wait_until(lambda: pages(lab) == {b"pushed"}, "the slow nodes follow")
    assert pages(lab) == {b"pushed"} and pages(lab, "/.env") == {b""}
    lab.wait_until(lambda: origins(leader)[:1] == [f"git push of main, {commit}"], "the leader's status lists it")
    # Nothing to push is no push.
    assert "Everything up-to-date" in clone.push("main")
    commit = clone.commit({})
    assert "Nothing has changed" in clone.push("main")
    assert clone.taken() == commit


def test_of_a_refused_site_git_takes_nothing_and_the_next_push_tries_it_again(one):
    lab, node = one
    before = pages(lab)
    clone = Clone(node)
    clone.commit({"public/index.html": "in a folder"})
    said = clone.fail("main")
    assert "no index.html" in said and "git.folder public" in said and "git push -o force" in said, said
    assert clone.taken() == "" and pages(lab) == before
    configure(node, folder="public")
    assert "is live" in clone.push("main")
    assert pages(lab) == {b"in a folder"}
    configure(node, folder="docs")
    clone.commit({"public/index.html": "more"})
    assert 'no folder "docs"' in clone.fail("main")
    configure(node)
    assert "no index.html" in clone.fail("main")
    assert "is live" in clone.push("main", "-o", "force")
    assert pages(lab, "/public/") == {b"more"}
    clone.commit({"public/index.html": "even more"})
    assert 'no push option "farce"' in clone.fail("main", "-o", "farce")


def test_for_the_sources_of_a_generator_the_advice_is_to_build_them(one):
    lab, node = one
    before = pages(lab)
    clone = Clone(node)
    clone.commit({"_config.yml": "title: Garden\n", "index.md": "---\nlayout: home\n---\n",
                  "_layouts/home.html": "{{ content }}", "_posts/2025-01-01-plums.md": "---\ntitle: Plums\n---\n"})
    said = clone.fail("main")
    assert "looks like the sources of" in said and "git push -o force" in said, said
    assert "set build and folder" in said and "Is your site in a folder" not in said, said
    assert pages(lab) == before


def test_other_branches_are_kept_and_not_published(one):
    lab, node = one
    clone = Clone(node)
    clone.commit({"index.html": "main"})
    clone.push("main")
    clone.git("switch", "--quiet", "--create", "dev")
    commit = clone.commit({"index.html": "dev"})
    said = clone.push("dev")
    assert "not published" in said and "git push pi dev:main" in said, said
    assert clone.taken("dev") == commit and pages(lab) == {b"main"}
    assert "$(id>hacked) is stored" in clone.push("dev:refs/heads/$(id>hacked)")
    assert not os.path.exists(f"{clone.repository}/hacked")
    clone.push("dev:main")
    assert pages(lab) == {b"dev"}
    # A commit that was changed needs git's own --force, and no more.
    clone.git("commit", "--quiet", "--amend", "--message=Another")
    clone.commit({"index.html": "changed"})
    assert clone.git("push", "pi", "dev:main").returncode != 0
    clone.push("--force", "dev:main")
    assert pages(lab) == {b"changed"}
    assert "stays as it is" in clone.push("--delete", "main")
    assert pages(lab) == {b"changed"}
    configure(node, branch="dev")
    clone.commit({"index.html": "dev again"})
    clone.push("--force", "dev")
    assert pages(lab) == {b"dev again"}


def test_a_push_to_a_hosts_branch_publishes_its_site_and_no_other(one, builder):
    lab, node = one
    main, blog = Clone(node), Clone(node, "blog")
    main.commit({"public/index.html": "main"})
    configure(node, folder="public")
    main.push("main")

    def page() -> bytes:
        return lab.http("/", address=node.address, headers={"Host": "blog.example.org"}).body

    target = "blog:sites/blog.example.org"
    blog.commit({"index.html": "blog"})
    assert "git push pi blog:sites/blog.example.org" in blog.push("blog")
    assert "git push -o folder=FOLDER pi HEAD:sites/blog.example.org" in blog.fail(target)
    assert "inside your repository" in blog.fail("-o", "folder=../x", target)
    assert "is live" in blog.push("-o", "folder=", target)
    assert page() == b"blog"
    blog.commit({"page.txt": "built"})
    blog.environment["BRAMBLE_BUILDER"] = builder
    said = blog.fail("-o", "build=mkdir out && cp page.txt out", "-o", "folder=out", target)
    assert "git push -o force -o 'build=mkdir out && cp page.txt out' -o 'folder=out' pi HEAD:sites/" in said, said
    blog.push("-o", "build=mkdir out; cp page.txt out/index.html", "-o", "folder=out", target)
    assert "name of a host" in blog.fail("-o", "folder=", "blog:sites/b%.example.org")
    blog.push("--delete", "sites/blog.example.org")
    assert page() == b"built" and pages(lab) == {b"main"}


def test_a_push_of_several_branches_publishes_each_site_and_a_broken_one_stops_no_other(one):
    lab, node = one
    clone = Clone(node)
    hosts = ("a.example.org", "b.example.org")

    def commit(branch: str, text: str | None) -> str:
        clone.git("checkout", "--quiet", "-B", branch)
        clone.git("rm", "--quiet", "index.html")
        return clone.commit({"index.html": text} if text else {"note.txt": "no page"})

    def sites() -> list[bytes]:
        return [lab.http("/", address=node.address, headers={"Host": host}).body for host in (node.address, *hosts)]

    for branch, text in (("main", "main"), ("dev", "dev"), (f"sites/{hosts[0]}", "a"), (f"sites/{hosts[1]}", "b")):
        commit(branch, text)
    assert clone.push("--all").count("is live") == 3
    assert sites() == [b"main", b"a", b"b"] and clone.taken("dev")

    good, broken = commit("main", "main 2"), commit(f"sites/{hosts[0]}", None)
    commit(f"sites/{hosts[1]}", "b 2")
    commit("sites/not%a.host", "x")
    said = clone.push("--all")
    assert f"sites/{hosts[0]} is stored here, but not" in said and "sites/not%a.host is stored here" in said, said
    assert sites() == [b"main 2", b"a", b"b 2"] and (clone.taken(), clone.taken(f"sites/{hosts[0]}")) == (good, broken)

    commit("main", None)
    commit(f"sites/{hosts[0]}", "a 3")
    assert "main stays as it was" in clone.fail("--all")
    assert sites() == [b"main 2", b"a", b"b 2"] and clone.taken(f"sites/{hosts[0]}") == broken
    assert "main is deleted here" in clone.push(":main", f"sites/{hosts[0]}")
    assert sites() == [b"main 2", b"a 3", b"b 2"]


def test_master_is_published_where_there_is_no_main(one):
    lab, node = one
    old = Clone(node, "master")
    old.commit({"index.html": "master"})
    assert "is live" in old.push("master")
    new = Clone(node)
    new.commit({"index.html": "main"})
    assert "is live" in new.push("main")
    old.commit({"index.html": "master again"})
    assert "not published" in old.push("master")
    assert pages(lab) == {b"main"}


def test_what_a_push_does_not_bring_along_is_said(one):
    _, node = one
    theme = Clone(node, "theme")
    theme.commit({"style.css": "body {}"})
    clone = Clone(node)
    pointer = "version https://git-lfs.github.com/spec/v1\noid sha256:00\nsize 5\n"
    clone.commit({"index.html": "page", ".gitattributes": "*.jpg filter=lfs\n", "big.jpg": "x"})
    clone.environment |= {"GIT_ALLOW_PROTOCOL": "file"}
    added = clone.git("-c", "protocol.file.allow=always", "submodule", "add", "--quiet", str(theme.folder), "themes/plain")
    assert added.returncode == 0, added.stderr
    clone.commit({"big.jpg": pointer})
    said = clone.push("main")
    assert "submodules" in said and "themes/plain" in said and "Git LFS" in said and "big.jpg" in said, said


@pytest.mark.parametrize("is_built", [False, True])
def test_lfs_files_stay_placeholders_on_a_node_that_has_git_lfs(one, builder, is_built):
    lab, node = one
    clone = Clone(node)
    pointer = f"version https://git-lfs.github.com/spec/v1\noid sha256:{'1' * 64}\nsize 5\n"
    clone.commit({"index.html": "page", ".gitattributes": "*.jpg filter=lfs\n", "big.jpg": pointer})
    # What the package git-lfs puts into /etc/gitconfig. The hook and the builder both read this file.
    config = Path(node.directory, "gitconfig")
    config.write_text('[filter "lfs"]\nsmudge = git-lfs smudge -- %f\n'
                      'process = git-lfs filter-process\nrequired = true\n')
    clone.environment |= {"GIT_CONFIG_GLOBAL": str(config), "BRAMBLE_BUILDER": builder}
    if is_built:
        configure(node, build="mkdir out; cp index.html big.jpg out", folder="out")
    assert "only placeholders: big.jpg" in clone.push("main")
    assert pages(lab, "/big.jpg") == {pointer.encode()}


def test_a_build_gets_the_submodules_and_the_history(one, builder):
    lab, node = one
    theme = Clone(node, "theme")
    theme.commit({"style.css": "body {}"})
    clone = Clone(node)
    clone.environment["BRAMBLE_BUILDER"] = builder
    clone.commit({"old.md": "old"})
    clone.commit({"old.md": "older", "new.md": "new"})
    clone.git("-c", "protocol.file.allow=always", "submodule", "add", "--quiet", str(theme.folder), "themes/plain")
    clone.commit({})
    subprocess.run(["chown", "-R", "nobody", str(theme.folder)], check=True)
    configure(node, build="mkdir out; cp themes/plain/style.css out; git log --format=%s --name-only >out/index.html; git status --short >>out/index.html",
              folder="out")
    said = clone.push("main")
    assert "Warning" not in said and pages(lab, "/style.css") == {b"body {}"}, said
    log, = pages(lab)
    assert log.count(b"old.md") == 2 and log.endswith(b"?? out/\n"), log
    theme.folder.rename(f"{theme.folder}.gone")
    clone.commit({"new.md": "newer"})
    assert "submodules can't be fetched" in clone.fail("main")


def test_settings_that_are_no_good_publish_nothing(one):
    lab, node = one
    before = pages(lab)
    clone = Clone(node)
    clone.commit({"index.html": "new"})
    configure(node, brunch="main")
    said = clone.fail("main")
    assert "Did you mean branch?" in said and "Nothing was published" in said, said
    assert pages(lab) == before


def test_two_pushes_at_once_end_with_the_site_that_the_branch_has(one):
    lab, node = one
    clones = [Clone(node), Clone(node, "other")]
    for clone in clones:
        clone.commit({"index.html": clone.folder.name} | {f"{number}.html": "x" * 5000 for number in range(300)})
    running = [subprocess.Popen(["git", "-C", str(clone.folder), "push", "pi", "HEAD:main"], env=clone.environment,
                                stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) for clone in clones]
    said = [process.communicate(timeout=60)[1] for process in running]
    winner, = [clone for clone, process in zip(clones, running) if process.returncode == 0]
    assert pages(lab) == {winner.folder.name.encode()}, said
    assert winner.taken() == winner.git("rev-parse", "HEAD").stdout[:7]


def test_without_the_service_for_it_nothing_is_built(one):
    lab, node = one
    before = pages(lab)
    clone = Clone(node)
    clone.commit({"index.html": "source"})
    configure(node, build="mkdir out; cp index.html out", folder="out")
    clone.environment["BRAMBLE_BUILDER"] = os.path.join(node.directory, "builder")
    said = clone.fail("main")
    assert "systemctl start bramble-build.socket" in said and "Nothing was published" in said, said
    assert pages(lab) == before


@pytest.fixture
def builder(one):
    """The service that builds, started by a socket as systemd does it, as nobody; how it is shut in is the system's tests' part."""
    _, node = one
    path = os.path.join(node.directory, "builder")
    os.makedirs(f"{node.directory}/tmp", mode=0o777)
    os.chmod(f"{node.directory}/tmp", 0o777)
    os.chmod(node.lab.directory, 0o755)
    service = subprocess.Popen(
        ["systemd-socket-activate", "--accept", "--inetd", f"--listen={path}", f"--setenv=TMPDIR={node.directory}/tmp",
         # Submodules from this machine's own disk.
         "--setenv=GIT_ALLOW_PROTOCOL=file", f"--setenv=GIT_CONFIG_GLOBAL={node.directory}/gitconfig",
         "setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", f"{SCRIPTS}/build-site"],
        env=ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True)
    node.lab.wait_until(lambda: os.path.exists(path), "the service listens")
    yield path
    service.kill()
    service.wait()


def test_a_site_is_built_and_only_what_was_built_is_published(one, builder):
    lab, node = one
    clone = Clone(node)
    clone.environment["BRAMBLE_BUILDER"] = builder
    clone.commit({"page.txt": "built", "private.txt": "source"})
    configure(node, build="echo building; mkdir out; id -un >out/who; cp page.txt out/index.html", folder="out")
    said = clone.push("main")
    assert "remote: building" in said and "is live" in said, said
    assert pages(lab) == {b"built"} and pages(lab, "/who") == {b"nobody\n"} and pages(lab, "/private.txt") == {b""}
    clone.commit({"page.txt": "second"})
    for command, reason in (("echo broken; exit 3", "exit status 3"), ("no-such-program", "isn't installed"),
                            ("true", 'no folder "out"'), ("sleep 30", "longer than 1 seconds")):
        configure(node, build=command, folder="out", time_limit="1s" if command == "sleep 30" else "60s")
        said = clone.fail("main")
        assert reason in said and "Nothing was published" in said, said
    assert pages(lab) == {b"built"}
