"""What `make run` shows, driven as a person drives it: at a terminal, by keys."""

import http.client
import os
import signal
import subprocess
import sys

import pytest

import leftovers
from lab import Lab
from namespace import ip
from node import PROJECT
from terminal import Terminal

RUN = [sys.executable, "-B", os.path.join(PROJECT, "Tests", "Lab", "run.py")]


def get(port: str, path: str = "/") -> http.client.HTTPResponse:
    connection = http.client.HTTPConnection("127.0.0.1", int(port), timeout=30)
    connection.request("GET", path, headers={"Connection": "close"})
    return connection.getresponse()


def labs_of(pid: int) -> list[dict]:
    return [note for note in leftovers.notes() if note["pid"] == pid]


@pytest.mark.parametrize("columns, lines", [(80, 24), (120, 40)], ids=["80x24", "120x40"])
def test_a_person_pulls_kills_and_hangs(columns, lines):
    with Terminal(RUN, columns, lines) as terminal:
        port, first = terminal.wait_for(r"127\.0\.0\.1:(\d+)/.*held by (n\d)\s").groups()
        terminal.wait_for(r"n1 .*n2 alive n3 alive\s*\n.*n2 .*n1 alive n3 alive\s*\n.*n3 .*n1 alive n2 alive")
        assert get(port).status == 200
        terminal.wait_for(r"GET / .*200  by n\d")
        assert get(port, "/.bramble/api/status").status == 200, "the page shows the cluster"
        dashboard, password = terminal.wait_for(r"Dashboard http://127\.0\.0\.1:(\d+)/ +password ([0-9a-f]{12})").groups()
        assert get(port, "/.bramble/dashboard").getheader("location") == f"http://127.0.0.1:{dashboard}/"
        connection = http.client.HTTPConnection("127.0.0.1", int(dashboard), timeout=30)
        connection.request("POST", "/api/session", f'{{"password": "{password}"}}', {"Content-Type": "application/json"})
        assert connection.getresponse().status == 200
        connection.close()

        terminal.type(first[1])
        terminal.wait_for(rf"{first} .*cable pulled .*isolated")
        second = terminal.wait_for(rf"held by (n(?!{first[1]})\d)\s").group(1)
        assert get(port).getheader("x-served-by") != first
        terminal.type(first[1])
        terminal.wait_for(rf"{first} .*running .*member .*alive .*alive")

        terminal.type("k" + second[1])
        terminal.wait_for(rf"{second} .*killed .*dark")
        terminal.wait_for(rf"held by n(?!{second[1]})\d\s")
        terminal.type("k" + second[1])
        terminal.wait_for(rf"{second} .*running .*member .*alive .*alive")

        terminal.type("h" + second[1])
        terminal.wait_for(rf"{second} .*hung .*dark")
        terminal.type("h" + second[1])
        terminal.wait_for(rf"{second} .*running .*member .*alive .*alive")

        shown = terminal.screen()
        assert len(shown) <= lines and max(map(len, shown)) <= columns, "\n".join(shown)
        assert any("quit" in line for line in shown)
        ask = terminal.wait_for(r"^  (\S*bramble status --socket \S+)\s*$").group(1)
        answer = subprocess.run(ask.split(), capture_output=True, text=True, cwd=os.getcwd(), timeout=60, check=False)
        assert "n1" in answer.stdout, answer

        note, = labs_of(terminal.process.pid)
        terminal.type("\x03")
        assert terminal.wait() == 0, terminal.end()
        assert not [name for name in os.listdir(leftovers.NAMESPACES) if name.startswith(note["prefix"] + "-")]
        assert not os.path.exists(note["directory"]) and not labs_of(terminal.process.pid)


def test_ctrl_c_is_not_for_the_tools_of_the_lab():
    with Lab(0) as lab:
        group = ip("netns", "exec", lab.client, "sh", "-c", "ps -o pgid= -p $$")
        assert int(group) != os.getpgrp()


@pytest.mark.short
def test_without_a_terminal_it_prints_lines():
    process = subprocess.Popen(RUN, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                               stderr=subprocess.STDOUT, text=True, start_new_session=True)
    try:
        for line in process.stdout:
            if "held by n" in line:
                break
        process.send_signal(signal.SIGINT)
        rest = process.stdout.read()
        assert process.wait(60) == 0, rest
        assert not labs_of(process.pid)
    finally:
        process.kill()
        process.wait()
