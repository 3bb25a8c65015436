"""Faults of sources, mirrors, backups and updates."""

from pathlib import Path

from backups.nightly import confirm_key
from conditions.rows import Fault, Steps
from conditions.scene import Scene
from deploy import bucket_sources, mirrors
from harness.garage import Garage, error, garage
from updates.card import Card, bundle, cards
from updates.cluster import order, wait_known
from updates.server import release_server


def start_with_bucket(scene: Scene) -> Garage:
    scene.start()
    return scene.enter_context(garage(scene.home))


def start_cards(scene: Scene) -> list[Card]:
    all_cards = scene.enter_context(cards(scene.home))
    scene.start()
    wait_known(scene.home, all_cards)
    return all_cards


def start_with_backup_bucket(scene: Scene) -> Garage:
    bucket = scene.enter_context(garage(scene.home))
    scene.start(backup=bucket.fields())
    return bucket


@Fault("source", "risk", "sources")
def a_bucket_sources_listing_answers_404(scene: Scene) -> Steps:
    bucket = start_with_bucket(scene)
    bucket_sources.upload(bucket, {"index.html": "home", "new.html": "new"})
    bucket_sources.add_source(scene.observer, bucket.fields(marker=bucket_sources.MARKER))
    scene.visit_path("/new.html")
    yield
    bucket.proxy.fault = lambda request: None if request.key else error(404, "NoSuchKey")
    bucket_sources.upload(bucket, {"new.html": "newer"})
    yield
    bucket.proxy.fault = lambda _: None


@Fault("mirror", "risk", "mirrors")
def a_mirrors_key_is_revoked(scene: Scene) -> Steps:
    bucket = start_with_bucket(scene)
    mirrors.add(scene.observer, bucket)
    mirrors.wait_state(scene.observer)
    yield
    bucket.proxy.fault = lambda _: error(403, "InvalidAccessKeyId")
    scene.publish({"index.html": "new"})
    yield
    bucket.proxy.fault = lambda _: None
    scene.press_button("mirror")


@Fault("mirror_exposed", "risk", "mirrors")
def a_mirror_has_another_programs_copy_of_a_private_page(scene: Scene) -> Steps:
    bucket = start_with_bucket(scene)
    bucket.put("about/index.html", "private")
    mirrors.protect(scene.observer, "/about")
    yield
    mirrors.add(scene.observer, bucket)
    yield
    bucket.delete("about/index.html")
    scene.press_button("mirror_exposed")


@Fault("backup", "risk", "backups")
def the_backups_bucket_refuses_uploads(scene: Scene) -> Steps:
    bucket = start_with_backup_bucket(scene)
    confirm_key(scene.observer)
    yield
    bucket.proxy.fault = lambda _: error(403, "AccessDenied")
    scene.configure("backup.to", "bucket")
    yield
    bucket.proxy.fault = lambda _: None
    scene.press_button("backup")


@Fault("backup_key", "risk", "save_key")
def the_recovery_key_is_not_saved(scene: Scene) -> Steps:
    start_with_backup_bucket(scene)
    yield
    scene.configure("backup.to", "bucket")
    yield
    scene.press_button("backup_key")
    scene.home.bramble("backup", "key", "--saved")


@Fault("update", "risk", "updates")
def an_update_cannot_be_installed(scene: Scene) -> Steps:
    start_cards(scene)
    yield
    order(scene.observer, "2.0", "install")
    yield
    scene.home.bramble("update", "cancel")


@Fault("updating", "advice", "updates")
def a_pi_takes_long_to_install_an_update(scene: Scene) -> Steps:
    def in_service() -> list:
        return [node for node in scene.home.nodes if not node.status().report["node"]["draining"]]

    for card in start_cards(scene):
        card.install_time = 45
    yield
    order(scene.observer, "2.0")
    # Either node may go first. On the drained one, `status` exits with 1.
    scene.home.wait_until(lambda: len(in_service()) == 1, "one node is drained", 90)
    (scene.observer,) = in_service()
    yield
    scene.home.bramble("update", "cancel")


@Fault("update_feed", "risk", "updates", alerts=("raised",))
def the_feeds_bundle_has_a_wrong_signature(scene: Scene) -> Steps:
    start_cards(scene)
    server = scene.enter_context(release_server(scene.home))
    server.release("2.0", bundle("2.0", key=b"another key"))
    yield
    for key, value in {"window": "always", "install": "true", "from": server.feed}.items():
        scene.configure(f"update.{key}", value)
    yield
    scene.home.bramble("config", "unset", "update.from")


@Fault("update_available", "advice", "updates", alerts=("raised",))
def a_new_version_waits(scene: Scene) -> Steps:
    start_cards(scene)
    server = scene.enter_context(release_server(scene.home))
    server.release("2.0", bundle("2.0"))
    yield
    scene.configure("update.from", server.feed)
    yield
    scene.home.bramble("config", "unset", "update.from")


@Fault("update_slots", "risk", "updates", delay=3)
def a_cards_update_helper_does_not_start(scene: Scene) -> Steps:
    helper = Path(start_cards(scene)[-1].path)
    yield
    away = helper.rename(f"{helper}.away")
    scene.restart(scene.victim)
    yield
    away.rename(helper)
