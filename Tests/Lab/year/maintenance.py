"""The owner's actions that must change nothing for visitors."""

import signal

from year.checks import eventually, forget_replaced_cards
from year.owner import command, earlier_release, listed_releases, site_option
from year.pi import Pi
from year.world import SITES, World


def remove_release(world: World, pi: Pi) -> bool:
    """Removes an earlier release, which may still be live on a node out of reach."""
    site = world.random.choice(SITES)
    if not (release := earlier_release(world, pi, site)):
        return False
    world.say(f"{pi}: remove {release} of {site}")
    handle, may_fail = world.handles[release], not all(other.is_sound for other in world.neighbors(pi))
    if command(world, pi, "releases", "remove", handle[:16], *site_option(site), may_fail=may_fail):
        eventually(lambda: f"status: {pi} still lists {release}" if handle in listed_releases(pi, site) else None)
    return True


def _set_drained(world: World, pi: Pi, is_drained: bool) -> bool:
    if pi.is_drained == is_drained or any(other.is_damaged for other in world.neighbors(pi)):
        return False
    verb = "drain" if is_drained else "resume"
    world.say(f"{pi}: {verb}")
    command(world, pi, verb)
    pi.is_drained = is_drained
    return True


def drain(world: World, pi: Pi) -> bool:
    """Takes a node out of service while another one is in service."""
    return sum(not other.is_drained for other in world.neighbors(pi)) > 1 and _set_drained(world, pi, True)


def resume(world: World, pi: Pi) -> bool:
    """Undoes `drain`."""
    return _set_drained(world, pi, False)


def rotate_key(world: World, pi: Pi) -> bool:
    """If all nodes of the home have the new key, the owner also drops the old one, and edits each bramble.toml."""
    if pi.is_blank:
        return False
    cluster = world.cluster(pi)
    is_complete = world.neighbors(pi) == cluster and all(other.is_sound for other in cluster)
    world.say(f"{pi}: rotate the key" + (", and drop the old one" if is_complete else ""))
    if is_complete:
        forget_replaced_cards(world, pi)
        # Earlier rotations may have filled the key ring.
        pi.run("key", "drop")
    command(world, pi, "key", "rotate", may_fail=not is_complete)
    if is_complete:
        command(world, pi, "key", "drop")
        key = pi.run("key", "show", "--raw").stdout.strip()
        for other in cluster:
            other.node.configuration["cluster"]["key"] = key
            other.node.write_configuration()
            other.node.signal(signal.SIGHUP)
    return True


# With their weights.
ACTIONS = {remove_release: 3, drain: 2, resume: 8, rotate_key: 1.5}
