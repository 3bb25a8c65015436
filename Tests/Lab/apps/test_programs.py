"""Programs that were published for apps: the same version on every node, and back if it's no good."""

import json
import os
import threading
from collections.abc import Callable
from pathlib import Path

from harness.crowd import crowd
from harness.programs import Program, ask, well
from harness.published_programs import RUN, cluster, publish


def test_all_nodes_run_the_same_program(lab, program):
    with cluster(lab) as leader:
        done = publish(leader, program("one"))
        assert done.returncode == 0 and "3 nodes" in done.stdout, done
        assert {ask(lab, address=node.address)["app"] for node in lab.nodes} == {"one"}
        assert os.stat(f"{leader.data_path}/apps/guestbook/current/run").st_mtime > 0
        with crowd(lab, "/guestbook/?wait=0.3", method="POST") as seen:
            assert publish(lab.backups(leader)[0], program("two")).returncode == 0
        assert not seen.failures and seen.apps[-1] == "two"

        # It listens, and answers its check with an error.
        bad = RUN.replace("app.py {name}", "-m http.server")
        with crowd(lab) as seen:
            done = publish(leader, program("bad", bad))
        assert done.returncode == 1 and "@guestbook` on n" in done.stderr + done.stdout, done
        assert not seen.failures and set(seen.apps) == {"two"}

        back = leader.run_command("app", "rollback", "guestbook", "--socket", leader.socket_path, timeout=200)
        assert back.returncode == 0, back.stderr
        lab.wait_until(
            lambda: {ask(lab, address=node.address)["app"] for node in lab.nodes} == {"one"}, "the first one"
        )
        # Nobody gets the program itself.
        assert lab.http("/app.tar", headers={"Host": "guestbook.bramble-app"}).status == 404


def test_new_settings_restart_one_copy_at_a_time_and_bad_ones_stop_at_the_first(lab, program):
    run = '#!/bin/sh\n[ "$WHO" != hunter2 ] && exec /usr/bin/python3 app.py "${{WHO:-nobody}}" "$PORT"\n'

    def change(path: str, value: str) -> None:
        done = leader.run_command("config", "set", f"app.guestbook.{path}", value, "--socket", leader.socket_path)
        assert done.returncode == 0, done

    def wait_until(condition: Callable[[], bool], what: str) -> None:
        fewest = []
        lab.wait_until(lambda: fewest.append(well(leader)) or condition(), what, timeout=120)
        assert min(fewest) >= 2

    def has_committed(node) -> bool:
        return "the program of guestbook is release" in node.log().rpartition("port 8001")[2]

    def started(line: str) -> bool:
        return all(line in Path(node.directory, "started/guestbook").read_text(encoding="utf-8") for node in lab.nodes)

    with cluster(lab) as leader:
        assert publish(leader, program("one", run)).returncode == 0
        lab.wait_until(lambda: well(leader) == 3, "all copies answer")
        with crowd(lab, method="POST") as seen:
            change("env.WHO", "ann")
            change("port", "8001")
            wait_until(lambda: started("PORT=8001\n") and started("ann") and well(leader) == 3, "all have restarted")
            wait_until(lambda: all(map(has_committed, lab.nodes)), "no restart can be rolled back any more")
            change("env.WHO", "hunter2")
            wait_until(lambda: "its new env" in str(leader.status().report["warnings"]), "the status says so")
            wait_until(lambda: well(leader) == 3, "the first copy is back")
            lab.stays_true(lambda: started("ann"), "the others keep running", seconds=2)
        assert not seen.failures and seen.apps[-1] == "ann", seen.failures[:3]
        assert os.stat(f"{leader.data_path}/apps/guestbook.env").st_mode & 0o077 == 0
        assert not any("hunter2" in node.log() + str(node.status().report) for node in lab.nodes)


def test_one_node_changes_its_program_without_a_failed_request(single, program):
    with cluster(single) as node:
        assert publish(node, program("one")).returncode == 0
        with crowd(single) as seen:
            assert publish(node, program("two")).returncode == 0
            single.wait_until(lambda: "two" in seen.apps, "the new one answers")
        assert not seen.failures and set(seen.apps) == {"one", "two"}, seen.failures[:3]
        node.stop()
        node.start(write=False, environment={"BRAMBLE_STARTED_APPS": f"{node.directory}/started"})
        single.wait_until(lambda: well(node) == 1, "it goes on after a restart")
        single.wait_formed()
        assert ask(single)["app"] == "two"
        assert node.run_command("app", "remove", "guestbook", "--socket", node.socket_path).returncode == 0
        single.wait_until(lambda: single.http("/guestbook/").status == 503, "it's gone")


def test_a_program_that_was_started_by_hand_is_named_as_the_cause(single, program):
    with cluster(single) as node:
        folder = program("one")
        by_hand = Program(node)
        try:
            single.wait_until(lambda: well(node) == 1, "it answers")
            done = publish(node, folder)
            assert done.returncode == 1 and "another program listens on port 8000 on n1" in done.stderr, done
            done = node.run_command(
                "app", "publish", "--json", "guestbook", folder, "--socket", node.socket_path, timeout=200
            )
            answer = json.loads(done.stdout)
            assert done.returncode == 1 and answer["state"] == "refused", done
            assert answer["ok"] is False and "port 8000" in answer["error"], done
        finally:
            by_hand.kill()
        done = publish(node, folder)
        assert done.returncode == 0 and ask(single)["app"] == "one", done


def test_publish_waits_for_a_slow_daemon(single, program):
    with cluster(single) as node:
        folder = program("one")
        node.hang()
        threading.Timer(5, node.resume).start()
        done = publish(node, folder)
        assert done.returncode == 0, done


def test_what_is_no_program_is_refused(single, program, tmp_path):
    with cluster(single) as node:
        (tmp_path / "empty").mkdir()
        (tmp_path / "plain").mkdir()
        (tmp_path / "plain" / "run").write_text("#!/bin/sh\n", encoding="ascii")
        for folder, word in (
            (tmp_path / "empty", "called run"),
            (tmp_path / "plain", "chmod"),
            (program("windows", RUN.replace("\n", "\r\n")), "CRLF"),
            (tmp_path / "no", "folder"),
        ):
            done = publish(node, str(folder))
            assert done.returncode == 1 and word in done.stderr, done
        done = publish(node, program("one"), "shop")
        assert done.returncode == 1 and "guestbook" in done.stderr
