"""Faults of apps and services."""

import contextlib
from pathlib import Path

from conditions.rows import Fault, Steps
from conditions.scene import NO_ANSWER, Scene
from harness.commands import command
from harness.programs import SETTINGS, Program
from harness.published_programs import System, make_program, publish
from harness.storage_helper import StorageHelper
from namespace import firewall


def start_published(scene: Scene) -> None:
    for node in scene.home.nodes:
        system = scene.enter_context(contextlib.closing(System(node)))
        scene.start_options[node] = {"environment": {"BRAMBLE_STARTED_APPS": system.started}}
    scene.start()
    scene.configure("app.guestbook", '{ path = "/guestbook", port = 8000, check = "/up", start_timeout = "10s" }')
    assert publish(scene.observer, make_program(Path(scene.home.directory), "one")).returncode == 0
    scene.visit_path("/guestbook/")


@Fault("service_down", "outage", "settings", visitors=NO_ANSWER, short=True)
def a_service_has_no_node(scene: Scene) -> Steps:
    program = Program.outside(scene.victim.namespace, "service")
    scene.start("[[service]]\nport = 5000\nto = 8000\n")
    scene.visit = lambda: scene.home.http(port=5000).status
    yield
    program.kill()
    yield
    Program.outside(scene.victim.namespace, "service")


@Fault("app_down", "outage", "apps", visitors=503)
def the_only_copy_of_an_app_crashes(scene: Scene) -> Steps:
    program = Program(scene.victim)
    scene.start(SETTINGS)
    scene.visit_path("/guestbook/")
    yield
    program.kill()
    yield
    Program(scene.victim)


@Fault("app_degraded", "risk", "apps")
def a_published_app_fails_on_one_pi(scene: Scene) -> Steps:
    start_published(scene)
    yield
    firewall(scene.victim, "tcp dport 8000 reject with tcp reset")
    yield
    firewall(scene.victim)


@Fault("image", "risk", "apps")
def an_image_cannot_be_downloaded(scene: Scene) -> Steps:
    start_published(scene)
    yield
    # These nodes have no service for downloads.
    scene.configure("app.guestbook.image", '"python:3"')
    yield
    scene.configure("app.guestbook.image", '""')


@Fault("app_rejected", "risk", "apps", delay=3)
def an_app_does_not_start_with_its_new_env(scene: Scene) -> Steps:
    start_published(scene)
    yield
    scene.configure("app.guestbook.env", {"PYTHONHOME": "/nowhere"})
    yield
    scene.configure("app.guestbook.env", {"LANG": "C"})


@Fault("app_visit_failed", "outage", "apps", visitors=500)
def an_app_passes_its_check_but_answers_500(scene: Scene) -> Steps:
    Program(scene.victim)
    scene.start(SETTINGS)
    yield
    scene.configure("app.guestbook.path", "/broken")
    scene.visit_path("/broken/")
    yield
    scene.configure("app.guestbook.path", "/guestbook")
    scene.visit_path("/guestbook/")


@Fault("app_visit_failed", "outage", "apps", visitors=NO_ANSWER)
def an_app_passes_its_check_but_its_page_hangs(scene: Scene) -> Steps:
    Program(scene.victim)
    scene.start(SETTINGS)
    yield
    scene.configure("app.guestbook.path", "/stuck")
    scene.visit_path("/stuck/")
    yield
    scene.configure("app.guestbook.path", "/guestbook")
    scene.visit_path("/guestbook/")


def start_with_state_folder(scene: Scene) -> Path:
    helper = scene.enter_context(StorageHelper(scene.victim))
    scene.start_options[scene.victim] = {"environment": helper.environment}
    Program(scene.observer)
    scene.start(SETTINGS)
    folder = Path(helper.state_of("guestbook"))
    folder.mkdir(parents=True)
    return folder


@Fault("app_state_unsaved", "advice", "backups", exit_code=0)
def an_app_stores_something_without_a_nightly_backup(scene: Scene) -> Steps:
    folder = start_with_state_folder(scene)
    yield
    (folder / "entries").touch()
    yield
    scene.configure("app.guestbook.save_state", "false")


@Fault("app_state_lost", "risk", "restore", delay=5)
def a_card_with_an_apps_state_is_forgotten(scene: Scene) -> Steps:
    folder = start_with_state_folder(scene)
    yield
    (folder / "entries").touch()
    scene.home.wait_until(lambda: scene.observer.status().report.get("card_warnings"), "the state is known")
    scene.victim.stop()
    scene.home.wait_until(lambda: command(scene.observer, "forget", scene.victim.name).returncode == 0, "forgotten")
    yield
    assert command(scene.observer, "dismiss", "app_state_lost").returncode == 0
