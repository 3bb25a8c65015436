"""Programs that were published for apps: the same version on every node, and back if it's no good."""

import contextlib
import json
import os
import shlex
import signal
import subprocess
import threading
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from apps.test_load import TURNS, crowd
from harness.programs import PROGRAM, Program, ask, well
from harness.system_helper import Helper
from lab import Lab
from node import Node, toml

SETTINGS = TURNS + 'start_timeout = "10s"\nqueue_timeout = "25s"\n'
RUN = """#!/bin/sh
exec /usr/bin/python3 app.py {name} "$PORT"
"""


class System(threading.Thread):
    """Stands in for systemd and /usr/lib/bramble/run-apps: runs what is wanted, and says so."""

    def __init__(self, node: Node) -> None:
        super().__init__(daemon=True)
        self.node = node
        self.wanted = os.path.join(node.data_path, "apps")
        self.started = os.path.join(node.directory, "started")
        os.makedirs(self.started, exist_ok=True)
        self.processes: dict[str, subprocess.Popen] = {}
        self.texts: dict[str, str] = {}
        self.stopped = threading.Event()
        self.start()

    def run(self) -> None:
        """Looks again and again."""
        while not self.stopped.wait(0.05):
            files = os.listdir(self.wanted) if os.path.isdir(self.wanted) else []
            names = {name[:-4] for name in files if name.endswith(".env")}
            for name in self.texts.keys() - names:
                self._end(name)
                del self.texts[name]
            for name in names:
                with open(f"{self.wanted}/{name}.env", encoding="utf-8") as file:
                    text = file.read()
                if text != self.texts.get(name) or self.processes[name].poll() is not None:
                    self._begin(name, text)

    def _begin(self, name: str, text: str) -> None:
        self._end(name)
        place = os.path.realpath(f"{self.wanted}/{name}/current")
        self.processes[name] = subprocess.Popen(
            ["nsenter", f"--net=/run/netns/{self.node.namespace}", "--", f"{place}/run"],
            cwd=place,
            env={"PATH": "/usr/bin:/bin", **dict(word.split("=", 1) for word in shlex.split(text))},
            start_new_session=True,
            stdin=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        self.texts[name] = text
        with open(f"{self.started}/{name}", "w", encoding="utf-8") as file:
            file.write(text)

    def _end(self, name: str) -> None:
        process = self.processes.get(name)
        if process:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    def close(self) -> None:
        """Ends all that it has started."""
        self.stopped.set()
        self.join()
        for name in self.processes:
            self._end(name)


@contextlib.contextmanager
def cluster(lab: Lab, helpers: dict[Node, Helper] | None = None) -> Iterator[Node]:
    """Nodes whose settings have the app, and on which nothing runs yet."""
    systems = [System(node) for node in lab.nodes]
    try:
        for node, system in zip(lab.nodes, systems, strict=True):
            node.write_configuration(toml(node.configuration) + SETTINGS)
            helper = {"BRAMBLE_HELPER": helpers[node].path} if helpers else {}
            node.start(write=False, environment={"BRAMBLE_STARTED_APPS": system.started, **helper})
        yield lab.wait_formed()
    finally:
        for system in systems:
            system.close()


@pytest.fixture
def program(tmp_path):
    """Makes a folder with a version of the program."""

    def make(name: str, run: str = RUN) -> str:
        folder = tmp_path / name
        folder.mkdir()
        (folder / "run").write_text(run.format(name=name), encoding="ascii")
        (folder / "run").chmod(0o755)
        with open(PROGRAM, encoding="utf-8") as file:
            (folder / "app.py").write_text(file.read(), encoding="utf-8")
        os.symlink("app.py", folder / "link")
        (folder / ".hidden").write_text("kept", encoding="ascii")
        return str(folder)

    return make


def publish(node: Node, folder: str, name: str = "guestbook") -> subprocess.CompletedProcess:
    """As people do it."""
    return node.run_command("app", "publish", name, folder, "--socket", node.socket_path, timeout=200)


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

    def started(line: str) -> bool:
        return all(line in Path(node.directory, "started/guestbook").read_text(encoding="utf-8") for node in lab.nodes)

    with cluster(lab) as leader:
        assert publish(leader, program("one", run)).returncode == 0
        lab.wait_until(lambda: well(leader) == 3, "all copies answer")
        with crowd(lab, method="POST") as seen:
            change("env.WHO", "ann")
            change("port", "8001")
            wait_until(lambda: started("PORT=8001\n") and started("ann") and well(leader) == 3, "all have restarted")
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
