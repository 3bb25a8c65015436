"""Faults of publishing and of the web server."""

import hashlib
import secrets
import socket
from pathlib import Path

from conditions.rows import Fault, Steps
from conditions.scene import BLOG, NO_ANSWER, Scene
from harness.cluster_settings import make_blank, reload_file
from harness.outdated_cards import run_only
from harness.small_disks import on_a_disk_of
from lab import FLOATING
from namespace import firewall, within

# Without these capabilities, file modes apply to root too.
UNPRIVILEGED = ("setpriv", "--bounding-set", "-dac_override,-dac_read_search")


def start_with_large_blog(scene: Scene) -> None:
    """Starts a home, and cables a new Pi as the victim."""
    scene.start()
    # A site that was never published is shared only after a pause, which is longer than these rows' alert delay.
    scene.publish({"index.html": "main"})
    scene.publish({"index.html": "blog", "film.mp4": secrets.token_hex(8 << 20)}, "--site", BLOG)
    scene.visit_path("/", BLOG)
    scene.victim = scene.home.add_node()
    make_blank(scene.victim)


@Fault("release_behind", "risk", "sites", nodes=1, exit_code=3)
def a_new_pi_is_still_copying_a_second_site(scene: Scene) -> Steps:
    start_with_large_blog(scene)
    yield
    firewall(scene.victim, "tcp sport 7374 limit rate over 50 kbytes/second drop")
    scene.boot(scene.victim)
    yield
    firewall(scene.victim)


@Fault("release_behind", "risk", "sites", nodes=1, exit_code=3)
def a_new_pi_has_no_room_for_a_second_site(scene: Scene) -> Steps:
    start_with_large_blog(scene)
    yield
    scene.victim.start(through=on_a_disk_of(scene.victim, "128m", filled="116M"))
    yield
    scene.filler().unlink()


@Fault("card_read_only", "risk", "identify", delay=12)
def a_pi_has_a_read_only_folder(scene: Scene) -> Steps:
    scene.start_options[scene.victim] = {"through": on_a_disk_of(scene.victim, "128m")}
    scene.start()
    yield
    scene.in_mounts("mount", "-o", "remount,ro", scene.victim.data_path)
    scene.publish({"index.html": "new", "new.html": "new"})
    scene.visit_path("/new.html")
    yield
    scene.in_mounts("mount", "-o", "remount,rw", scene.victim.data_path)


@Fault("release_port", "risk", "nodes", exit_code=3, delay=4)
def a_pi_restarts_with_a_firewall(scene: Scene) -> Steps:
    scene.start()
    yield
    firewall(scene.victim, 'oifname "eth0" tcp dport 7374 drop')
    scene.restart(scene.victim)
    yield
    firewall(scene.victim)


@Fault("release_damaged", "risk", "sites", visitors=500, nodes=1)
def the_only_copy_of_a_file_is_damaged(scene: Scene) -> Steps:
    files = {"index.html": "home", "film.mp4": secrets.token_hex(300_000)}
    scene.start()
    scene.publish(files)
    yield
    digest = hashlib.sha256(files["film.mp4"].encode()).hexdigest()
    Path(scene.victim.data_path, "store/objects", digest[:2], digest[2:]).write_text(files["film.mp4"][::-1])
    scene.visit_path("/film.mp4")
    scene.wait_visitors(500)
    yield
    scene.publish(files)


@Fault("site_folder", "risk", "sites")
def a_file_in_the_site_folder_becomes_unreadable(scene: Scene) -> Steps:
    scene.start_options[scene.victim] = {"through": UNPRIVILEGED}
    scene.start()
    yield
    page = Path(scene.victim.site_path, "index.html")
    page.write_text("new")
    page.chmod(0)
    scene.victim.reload()
    yield
    page.chmod(0o644)
    scene.victim.reload()


@Fault("not_serving", "risk", "logs", delay=4)
def another_program_takes_the_http_port(scene: Scene) -> Steps:
    yield from port_is_taken(scene, 80)


@Fault("web_port", "outage", "settings", delay=4)
def another_program_takes_the_https_port(scene: Scene) -> Steps:
    yield from port_is_taken(scene, 443)


def port_is_taken(scene: Scene, port: int) -> Steps:
    scene.start()
    yield
    scene.victim.stop()
    with within(scene.victim.namespace, lambda: socket.create_server(("0.0.0.0", port))):
        scene.boot(scene.victim)
        yield


@Fault("access_log", "risk", "settings")
def the_access_logs_folder_is_missing(scene: Scene) -> Steps:
    scene.start()
    yield
    folder = Path(scene.victim.directory, "logs")
    reload_file(scene.victim, http={"access_log": f"{folder}/access.log"})
    scene.home.wait_until(lambda: scene.statuses() and scene.problems(), "a request can't be logged")
    yield
    folder.mkdir()
    scene.home.wait_until(lambda: scene.statuses() and any(folder.iterdir()), "a request is logged")


@Fault("visit_failed", "outage", "logs", visitors=NO_ANSWER)
def a_firewall_blocks_visitors(scene: Scene) -> Steps:
    scene.start()
    yield from filter_on_all_nodes(scene, f'iifname "eth0" ip daddr {FLOATING} tcp dport {{ 80, 443 }} drop')


@Fault("visit_failed", "outage", "logs", visitors=NO_ANSWER)
def large_packets_to_visitors_are_lost(scene: Scene) -> Steps:
    scene.start()
    scene.publish({"index.html": "home " * 12_000})
    yield from filter_on_all_nodes(scene, f"ip saddr {FLOATING} tcp sport 80 meta length > 1200 drop")


def filter_on_all_nodes(scene: Scene, rule: str) -> Steps:
    yield
    for node in scene.home.nodes:
        firewall(node, rule)
    yield
    for node in scene.home.nodes:
        firewall(node)


@Fault("release_conflict", "advice", "sites", alerts=("raised",), delay=15)
def both_pis_publish_while_the_other_is_off(scene: Scene) -> Steps:
    scene.start()
    yield
    for node in scene.home.nodes:
        run_only(scene.home, node)
        scene.publish({"index.html": node.name})
    scene.boot(scene.observer)
    yield
    scene.publish({"index.html": "both"})


@Fault("change_conflict", "advice", "history", alerts=("raised",), delay=15)
def both_pis_change_a_setting_while_the_other_is_off(scene: Scene) -> Steps:
    scene.start()
    yield
    for node, value in zip(scene.home.nodes, ("31s", "32s"), strict=True):
        run_only(scene.home, node)
        scene.home.bramble("config", "set", "http.idle_timeout", value)
    scene.boot(scene.observer)
    yield
    scene.home.bramble("config", "undo")
