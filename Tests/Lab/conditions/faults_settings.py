"""Faults of the settings, and of alerting itself."""

import os
import socket

from conditions.rows import Fault, Steps
from conditions.scene import Scene
from harness.cluster_settings import config, protection, reload_file
from harness.damage import lose
from namespace import within


@Fault("settings_file", "risk", "settings", short=True)
def a_file_has_a_mistake(scene: Scene) -> Steps:
    scene.start()
    yield
    reload_file(scene.victim, http={"port": "eighty"})
    yield
    reload_file(scene.victim)


@Fault("edit_refused", "risk", "settings")
def an_edit_names_a_port_that_is_in_use(scene: Scene) -> Steps:
    scene.start()
    scene.enter_context(within(scene.observer.namespace, lambda: socket.create_server(("0.0.0.0", 8080))))
    yield
    reload_file(scene.victim, http={"port": 8080})
    yield
    reload_file(scene.victim)


@Fault("settings_removed", "risk", "confirm_settings", visitors=401)
def a_file_loses_its_private_pages(scene: Scene) -> Steps:
    scene.start(protection("/about"))
    yield
    reload_file(scene.victim)
    scene.visit_path("/about/")
    yield
    scene.press_button("settings_removed")


@Fault("settings_behind", "risk", "nodes", exit_code=3, delay=5)
def a_pi_cannot_save_new_settings(scene: Scene) -> Steps:
    scene.start()
    yield
    # A mount point can't be replaced.
    path = f"{scene.victim.data_path}/settings"
    scene.in_mounts("mount", "--bind", path, path)
    reload_file(scene.observer, protection())
    yield
    scene.in_mounts("umount", path)


@Fault("pages_closed", "advice", "private")
def a_rollback_brings_back_a_page_that_was_private(scene: Scene) -> Steps:
    scene.start(protection())
    scene.publish({"index.html": "old", "private/index.html": "secret"})
    scene.publish({"index.html": "new"})
    config(scene.observer, "unset", "protect./private")
    yield
    scene.home.bramble("rollback")
    yield
    scene.home.bramble("releases", "open")


@Fault("state_lost", "risk", "confirm_settings", exit_code=3, delay=10)
def a_pi_loses_its_records_and_knows_no_other(scene: Scene) -> Steps:
    scene.start()
    yield
    for name in ("shared", "peers"):
        lose(scene.victim, name)
    scene.boot(scene.victim)
    yield
    scene.press_button("state_lost")


@Fault("state_repaired", "advice", "nodes", delay=10)
def a_state_file_is_missing(scene: Scene) -> Steps:
    scene.start()
    yield
    os.remove(f"{scene.victim.data_path}/identity")
    yield
    scene.restart(scene.victim)


@Fault("netlify_rules", "advice", "use_rules")
def a_project_brings_redirects_to_a_running_site(scene: Scene) -> Steps:
    scene.start()
    scene.publish({"index.html": "home"})
    yield
    scene.publish({"index.html": "home", "_netlify.toml": "[[redirects]]\nfrom = '/a'\nto = '/'"})
    yield
    scene.home.bramble("publish", "--netlify-rules")


@Fault("setting_unused", "advice", "settings")
def a_fallback_page_does_not_exist(scene: Scene) -> Steps:
    scene.start()
    yield
    scene.configure("site.fallback", "app.html")
    yield
    scene.publish({"index.html": "home", "app.html": "app"})


@Fault("settings_trial", "advice", "history")
def a_change_waits_to_be_kept(scene: Scene) -> Steps:
    scene.start()
    yield
    config(scene.victim, "set", "site.listings", "true", "--undo-after", "600s")
    yield
    config(scene.observer, "keep")


@Fault("heartbeat", "risk", "alerts")
def the_heartbeats_check_is_deleted(scene: Scene) -> Steps:
    scene.start()
    yield
    scene.services.failing["heartbeat"] = (404, {})
    yield
    scene.services.failing.clear()
