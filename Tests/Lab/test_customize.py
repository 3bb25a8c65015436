"""`bramble image customize` on a terminal: the pass phrase of the Wi-Fi is asked for, and nothing of it is shown."""

import os
import pty
import select
import shutil
import signal
import subprocess
import termios

import pytest

from node import BRAMBLE, PROJECT

LONGEST = 20


def on_a_terminal(arguments: list[str], answers: list[tuple[str, str]]) -> tuple[int, str]:
    """Runs the program on a terminal of its own and types each answer when its question is there; how it ended, and all
    that the terminal showed."""
    process, terminal = pty.fork()
    if process == 0:
        os.execv(BRAMBLE, ["bramble", *arguments])
    shown = ""
    waiting = list(answers)
    try:
        while select.select([terminal], [], [], LONGEST)[0]:
            try:
                shown += os.read(terminal, 4096).decode()
            except OSError:  # its end
                break
            if waiting and waiting[0][0] in shown:
                os.write(terminal, waiting.pop(0)[1].encode() + b"\n")
    finally:
        os.close(terminal)
    return os.waitstatus_to_exitcode(os.waitpid(process, 0)[1]), shown


@pytest.mark.parametrize("second, status", [("correct horse", 0), ("correct house", 1)])
def test_the_pass_phrase_is_asked_for_twice_and_shown_never(tmp_path, second, status):
    (tmp_path / "bramble.toml").write_text("")
    arguments = ["image", "customize", str(tmp_path), "--wifi", "Home", "--country", "DE"]
    ended, shown = on_a_terminal(arguments, [("Passphrase for Home: ", "correct horse"), ("Again: ", second)])
    assert ended == status, shown
    assert "correct" not in shown
    assert (tmp_path / "wpa_supplicant.conf").exists() == (status == 0)
    if status:
        assert "are different" in shown
    else:
        assert "correct" not in (tmp_path / "wpa_supplicant.conf").read_text()


def test_a_pass_phrase_that_is_too_short_is_not_asked_for_twice(tmp_path):
    (tmp_path / "bramble.toml").write_text("")
    arguments = ["image", "customize", str(tmp_path), "--wifi", "Home", "--country", "DE"]
    ended, shown = on_a_terminal(arguments, [("Passphrase for Home: ", "1234567")])
    assert ended == 1 and "8 to 63" in shown and "Again" not in shown, shown


def echoes(terminal: int) -> bool:
    """Whether a terminal shows what is typed."""
    return bool(termios.tcgetattr(terminal)[3] & termios.ECHO)


@pytest.mark.parametrize(
    "number", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT], ids=lambda number: number.name)
def test_who_ends_it_at_the_question_has_the_terminal_back(tmp_path, number):
    (tmp_path / "bramble.toml").write_text("")
    process, terminal = pty.fork()
    if process == 0:
        # Whoever runs the tests in the background has it ignored.
        signal.signal(signal.SIGINT, signal.SIG_DFL)
        os.execv(BRAMBLE, ["bramble", "image", "customize", str(tmp_path), "--wifi", "Home", "--country", "DE"])
    shown = ""
    while "Passphrase for" not in shown and select.select([terminal], [], [], LONGEST)[0]:
        shown += os.read(terminal, 4096).decode()
    other_end = os.open(f"/proc/{process}/fd/0", os.O_RDWR | os.O_NOCTTY)
    try:
        assert not echoes(terminal), shown
        if number == signal.SIGINT:
            os.write(terminal, b"corr\x03")
        else:
            os.kill(process, number)
        assert os.waitstatus_to_exitcode(os.waitpid(process, 0)[1]) == -number
        assert echoes(terminal)
    finally:
        os.close(other_end)
        os.close(terminal)
    assert not (tmp_path / "wpa_supplicant.conf").exists()


RECIPE = """
image boot.vfat { vfat { files = {"bramble.toml"} } size = 2M }
image bramble-1-arm64.img {
  hdimage { partition-table-type = "mbr" disk-signature = 0x42524d42 align = 1M }
  partition boot { partition-type = 0xC image = "boot.vfat" }
}
"""


@pytest.fixture(name="project")
def a_project(tmp_path):
    """What `make image` customizes with, in a folder of its own: a program that is built, and no image yet."""
    for folder in (".ci", "image/card", "overlays", ".build/debug", ".build/arm64"):
        (tmp_path / folder).mkdir(parents=True)
    shutil.copy(f"{PROJECT}/image/card/customize", tmp_path / "image/card")
    shutil.copytree(f"{PROJECT}/overlays/bootfs", tmp_path / "overlays/bootfs")
    (tmp_path / ".build/debug/bramble").symlink_to(os.path.abspath(BRAMBLE))
    (tmp_path / ".ci/build").symlink_to("/bin/true")
    return tmp_path


def customize(project, *arguments: str, **variables: str) -> subprocess.CompletedProcess:
    """The step of `make image`, with these variables."""
    return subprocess.run(
        ["image/card/customize", *arguments], cwd=project, capture_output=True, text=True, check=False, timeout=60,
        # In a session of its own there is no terminal to ask on.
        stdin=subprocess.DEVNULL, start_new_session=True, env={"PATH": os.environ["PATH"], **variables})


@pytest.mark.parametrize("variables, words", [
    ({"KEY": "new"}, None), ({"KEY": "nonsense"}, "isn't a cluster key"), ({"SSH_KEY": "missing"}, "missing"),
    ({"WIFI": "Home"}, "--country"), ({"WIFI": "Home", "COUNTRY": "DE"}, "PASSPHRASE_FILE"),
    ({"WIFI": "Home", "COUNTRY": "UK"}, "GB"), ({"WIFI": "Home", "COUNTRY": "DE", "PASSPHRASE_FILE": "short"}, "8 to 63"),
    ({"WIFI": "Home", "COUNTRY": "DE", "PASSPHRASE_FILE": "-", "KEY_FILE": "/dev/stdin"}, None),
    ({"TIME_ZONE": "Europe", "KEY": "new"}, "Europe/Berlin"), ({}, None)])
def test_what_is_wrong_is_told_before_the_image_is_made(project, variables, words):
    (project / "short").write_text("1234567\n")
    done = customize(project, "--check", **variables)
    assert (done.returncode == 0) == (words is None), done
    assert (words or "") in done.stderr and not done.stdout
    assert sorted(os.listdir(project / ".build")) == ["arm64", "debug"]
    assert "#key" in (project / "overlays/bootfs/bramble.toml").read_text()


@pytest.mark.skipif(not shutil.which("genimage") or not shutil.which("mcopy"), reason="genimage and mtools are not here")
def test_the_copy_has_its_own_name_from_the_beginning(project):
    assert customize(project, KEY="new").stderr == "image: there is no image yet. Run: make image\n"
    (project / "recipe").write_text(RECIPE)
    (project / "root").mkdir()
    subprocess.run(["genimage", "--config", "recipe", "--inputpath", "overlays/bootfs", "--outputpath", ".build/arm64",
                    "--tmppath", "tmp", "--rootpath", "root"], cwd=project, check=True, capture_output=True)
    done = customize(project, KEY="new", TIME_ZONE="Europe/Berlin")
    assert done.returncode == 0, done
    assert "\nbramble-1-arm64-customized.img is changed" in done.stdout and "new." not in done.stdout, done.stdout
    assert sorted(os.listdir(project / ".build")) == ["arm64", "bramble-1-arm64-customized.img", "debug"]
    assert os.stat(project / ".build/bramble-1-arm64-customized.img").st_mode & 0o77 == 0


def test_make_takes_only_what_is_on_its_command_line():
    def recipe(*arguments: str) -> str:
        done = subprocess.run(["make", "--dry-run", "image", *arguments], cwd=PROJECT, capture_output=True, text=True,
                              check=True, timeout=60, env={**os.environ, "KEY": "somebody's", "WIFI": "other"})
        return done.stdout

    assert "-u KEY -u KEY_FILE" in recipe() and "-u WIFI" in recipe()
    assert "-u KEY -u" not in recipe("KEY=new") and "-u WIFI" in recipe("KEY=new")
