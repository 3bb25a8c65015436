"""`bramble tidy`: what a killed daemon leaves goes at once, and what a running one has stays."""

import os
import subprocess

from lab import FLOATING


def test_it_removes_the_address_that_a_killed_daemon_left(single):
    node = single.nodes[0]
    node.start()
    single.wait_formed()
    node.kill()
    tidied = node.run_command("tidy", "--config", node.config_path)
    assert tidied.returncode == 0, tidied.stderr
    # Within the second of its lease, unless this machine was away for longer.
    rules = "removed the rules by which this node answered together with others\n"
    assert tidied.stdout.removeprefix(rules) in (f"removed {FLOATING} from eth0\n", "")
    assert single.holders() == []
    again = node.run_command("tidy", "--config", node.config_path)
    assert (again.returncode, again.stdout, again.stderr) == (0, "", "")


def test_it_removes_the_interface_with_a_mac_address_of_its_own(single):
    node = single.nodes[0]
    node.configuration["floating"]["virtual_mac"] = True
    node.start()
    single.wait_until(lambda: single.http("/").status == 200, "the page is there")
    node.kill()
    assert "removed the interface bramble-v4-51" in node.run_command("tidy", "--config", node.config_path).stdout
    node.start()
    single.wait_until(lambda: single.http("/").status == 200, "the page is there again")


def test_while_a_daemon_runs_nothing_is_changed(single):
    node = single.nodes[0]
    node.start()
    single.wait_formed()
    refused = node.run_command("tidy", "--config", node.config_path)
    assert refused.returncode != 0 and "nothing was changed" in refused.stderr, refused.stderr
    assert single.holders() == [node]
    node.hang()
    assert node.run_command("tidy", "--config", node.config_path).returncode != 0


def test_with_a_file_that_is_no_good_it_says_what_becomes_of_the_address(single):
    node = single.nodes[0]
    node.write_configuration("[nonsense")
    refused = node.run_command("tidy", "--config", node.config_path)
    assert refused.returncode != 0 and "within a second" in refused.stderr and "bramble.toml:1" in refused.stderr


def with_a_light(node) -> tuple[str, tuple[str, ...]]:
    """Gives a node's machine an ACT light; its folder, and what commands that are to see it are run through."""
    light = os.path.join(node.directory, "class", "leds", "ACT")
    os.makedirs(light)
    write(light, trigger="none [mmc0] timer", brightness="0", max_brightness="1")
    node.configuration["lights"] = {"output": "act"}
    return light, (
        "unshare", "--mount", "sh", "-ec", f"mount --bind {node.directory}/class /sys/class; exec \"$@\"", "sh")


def tidy(node, through: tuple[str, ...]) -> subprocess.CompletedProcess:
    """`bramble tidy` where the light is."""
    return subprocess.run(node.command("tidy", "--config", node.config_path, through=through), capture_output=True,
                          text=True, timeout=30, check=False)


def test_the_boards_own_light_does_not_stay_lit(single):
    node = single.nodes[0]
    light, through = with_a_light(node)
    node.start(through=through)
    single.wait_until(lambda: node.status().signal == "alone", "it serves")
    single.wait_until(lambda: read(light, "brightness") == "1", "it is lit")
    # Hung, as it is until the watchdog kills it, nothing changes.
    node.hang()
    if read(light, "brightness") != "1":
        write(light, brightness="1")
    assert read(light, "trigger") == "none"
    node.kill()
    tidied = tidy(node, through)
    assert tidied.returncode == 0 and "set the ACT light back" in tidied.stdout, tidied
    assert (read(light, "trigger"), read(light, "brightness")) == ("mmc0", "0")


def test_another_bramble_that_waits_leaves_the_light_alone(single):
    node = single.nodes[0]
    light, through = with_a_light(node)
    node.start(through=through)
    single.wait_until(lambda: node.status().signal == "alone", "it serves")
    command = node.command("run", "--config", node.config_path, through=through)
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          env=node.environment()) as other:
        assert any("status lights: act" in line for line in other.stdout), "it has tried to take the light"
        single.stays_true(lambda: read(light, "trigger") == "none", "the light is the first one's", seconds=1)
        other.terminate()
        other.communicate(timeout=30)
    assert read(light, "trigger") == "none" and node.status().signal == "alone"
    node.kill()
    assert "set the ACT light back" in tidy(node, through).stdout
    assert (read(light, "trigger"), read(light, "brightness")) == ("mmc0", "0")


def read(folder: str, name: str) -> str:
    """A small file's text."""
    with open(os.path.join(folder, name), encoding="utf-8") as file:
        return file.read()


def write(folder: str, **texts: str) -> None:
    """Writes small files."""
    for name, text in texts.items():
        with open(os.path.join(folder, name), "w", encoding="utf-8") as file:
            file.write(text)
