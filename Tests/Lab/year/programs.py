"""What the owner does with an app's program. No command waits for the rollout, so a power cut can interrupt it."""

from pathlib import Path

from harness.published_programs import make_program
from year.owner import command, earlier_release, has, record
from year.pi import Pi
from year.world import APP, World

SETTINGS = '{ path = "/app", port = 8000, check = "/", queue_timeout = "1s", save_state = false }'
RUN = r"""#!/usr/bin/python3 -S
import socket
server = socket.create_server(("127.0.0.1", 8000))
while True:
    with server.accept()[0] as client:
        try:
            client.recv(65536)
            client.sendall(b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n{name}")
        except OSError:
            pass
"""


def add_app(world: World, pi: Pi) -> None:
    """Adds the app to the settings, with its first program."""
    command(world, pi, "config", "set", f"app.{APP.name}", SETTINGS)
    publish_program(world, pi)


def publish_program(world: World, pi: Pi) -> bool:
    """The program answers with the name of its release. Sometimes a second one follows during the rollout."""
    if pi.is_blank:
        return False
    for _ in range(world.random.choice([1, 1, 2])):
        release = world.unique("program")
        world.say(f"{pi}: publish {release}")
        folder = make_program(Path(world.internet.directory), release, RUN)
        reply = command(world, pi, "app", "publish", APP.name, folder, "--no-wait")
        record(world, pi, APP, release, reply)
        if reply:
            world.handles[release] = reply["outcome"]["release"]
    return True


def roll_back_program(world: World, pi: Pi) -> bool:
    """As `roll_back`."""
    if not (release := earlier_release(world, pi, APP)):
        return False
    world.say(f"{pi}: roll back to {release}")
    reply = command(world, pi, "app", "rollback", APP.name, world.handles[release][:16], "--no-wait", may_fail=True)
    record(world, pi, APP, release, reply)
    return True


def remove_program(world: World, pi: Pi) -> bool:
    """The app stays in the settings."""
    if not has(pi, APP):
        return False
    world.say(f"{pi}: remove the program")
    record(world, pi, APP, None, command(world, pi, "app", "remove", APP.name))
    return True


# With their weights.
ACTIONS = {publish_program: 7, roll_back_program: 6, remove_program: 2}
