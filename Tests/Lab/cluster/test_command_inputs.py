"""What people give to commands: relative paths, archives, a generator's sources. And what scripts get back."""

import json
import os
import signal
import subprocess

from harness.commands import on_node, shell
from harness.published_programs import RUN, cluster


def test_a_program_comes_from_a_relative_folder_an_archive_or_a_pipe(single):
    with cluster(single):
        script = """
            mkdir -p book/lib; printf %s "$RUN" >book/run; chmod +x book/run
            echo 1 >book/.env; ln -s ../.env book/lib/link; cp book/run book/lib/tool
            tar czf book.tgz book; (cd book; zip -qry ../book.zip .)
            publish() { bramble app publish --no-wait --json guestbook "$1"; }
            publish book; publish ./book/; publish book.tgz; publish book.zip
            tar c -C book . | publish -; cat book.zip | publish -
        """
        done = on_node(single, script, RUN=RUN, TMPDIR=single.nodes[0].site_path)
        assert done.returncode == 0, done
        releases = [json.loads(line)["outcome"]["release"] for line in done.stdout.splitlines()]
        assert len(releases) == 6 and len(set(releases)) == 1, "the same files are the same release"
        assert not [name for name in os.listdir(single.nodes[0].site_path) if name.startswith("bramble-")]

        script = """
            mkdir outside evil; ln -s "$PWD/outside" evil/door; echo x >x
            tar cf link.tar -C evil door; tar rf link.tar --transform s,x,door/x, x
            tar cPf dots.tar --transform s,x,../../../outside/x, x
            for archive in link.tar dots.tar x; do if bramble app publish guestbook $archive; then exit 1; fi; done
        """
        done = on_node(single, script)
        assert done.returncode == 0 and "leads out" in done.stderr and "isn't an archive" in done.stderr, done
        assert not os.listdir(f"{single.directory}/outside")


def test_a_stopped_command_leaves_no_tar_and_no_files(single, tmp_path):
    with cluster(single) as node:
        (tmp_path / "tmp").mkdir()
        (tmp_path / "big").mkdir()
        (tmp_path / "big" / "run").write_text(RUN, encoding="ascii")
        (tmp_path / "big" / "run").chmod(0o755)
        with open(tmp_path / "big" / "zeros", "wb") as file:
            file.truncate(200 << 30)

        options = ["--config", node.config_path]

        def packing():
            return subprocess.run(["pgrep", "-f", f"tar .*{tmp_path}/big"], capture_output=True).returncode == 0

        for number in (signal.SIGINT, signal.SIGKILL):
            command = subprocess.Popen(
                # Tests that run in the background inherit an ignored SIGINT.
                ["env", "--default-signal=INT", *node.command("app", "publish", "guestbook", ".", *options)],
                cwd=tmp_path / "big",
                env=os.environ | {"TMPDIR": f"{tmp_path}/tmp"},
            )
            single.wait_until(packing, "tar runs")
            command.send_signal(number)
            command.wait(30)
            single.wait_until(lambda: not packing(), "tar has ended")
            assert number == signal.SIGKILL or not os.listdir(tmp_path / "tmp")


def test_other_commands_take_relative_paths(single):
    single.start()
    single.wait_formed()
    script = """
        mkdir new; echo new >new/index.html; tar cf new.tar new; mkdir elsewhere; cd elsewhere; ln -s ../n1 n1
        bramble publish ../new; bramble publish ../new.tar; bramble checkout copy; cat copy/index.html
    """
    done = on_node(single, script)
    assert done.returncode == 0 and done.stdout.endswith("new\n"), done
    done = on_node(single, "cd elsewhere; bramble checkout ../missing/deep; cat ../missing/deep/index.html")
    assert done.returncode == 0 and done.stdout.endswith("new\n"), done
    for folder in ("new.tar", "new.tar/deep"):
        done = on_node(single, f"bramble checkout {folder}")
        assert done.returncode == 1 and "Name a folder" in done.stderr and "again" not in done.stderr, done


def test_a_generators_sources_are_refused_unless_forced(single):
    single.start()
    node = single.wait_formed()
    script = """
        hugo new site hugo >/dev/null; echo x >hugo/content/_index.md; echo x >hugo/index.html
        mkdir -p jekyll/_layouts theme plain; echo x >jekyll/_layouts/default.html
        for site in jekyll theme plain; do echo 'title: x' >$site/_config.yml; echo $site >$site/index.html; done
        printf '\\xef\\xbb\\xbf---\\n---\\n' >theme/index.html
    """
    assert shell(single, script).returncode == 0
    for site, name in (("hugo", "Hugo"), ("jekyll", "Jekyll"), ("theme", "Jekyll")):
        for command in (f"bramble publish {site}", f"tar c -C {site} . | bramble publish --site a.example.org -"):
            done = on_node(single, command)
            assert done.returncode == 1 and f"site that {name} builds" in " ".join(done.stderr.split()), done
    done = on_node(single, "rm hugo/index.html; bramble publish --json hugo")
    assert "build the site first" in json.loads(done.stdout)["error"], done
    assert on_node(single, "bramble publish plain; bramble publish --force jekyll").returncode == 0
    assert single.http("/", address=node.address).body == b"jekyll\n"


def test_every_refusal_is_json_where_json_is_wanted(single):
    node = single.nodes[0]
    refused = ["publish nowhere", "rollback 99", "releases remove 99", "releases --site a.example.org", "diff 98 99"]
    refused += ["sites remove a.example.org", "app status none", "app publish none .", "token revoke none"]
    refused += ["drain nobody", "resume nobody", "forget nobody", "identify nobody", "admit nonsense", "key drop"]
    refused += ["certificate renew", "checkout /proc/none", "publish --no-such-option", "image customize none.img"]
    node.write_configuration()
    for commands in (["status", "releases", "certificate"], refused):
        for command in commands:
            options = [] if command.startswith("image") else ["--config", node.config_path]
            done = node.run_command(*command.split(), "--json", *options)
            answer = json.loads(done.stdout)
            assert done.returncode != 0 and answer["ok"] is False and len(answer["error"]) > 10, (command, done)
            assert not command.startswith("publish") or answer["outcome"]["refusal"]
        if not node.running:
            node.start()
            single.wait_formed()
