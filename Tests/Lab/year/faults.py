"""What happens to Pis, and its repair. Each returns False if it can't happen to that Pi now."""

import hashlib
from pathlib import Path

from year.checks import settle
from year.pi import Pi
from year.visitor import page
from year.world import MAIN, World, names, visible

DAMAGES = ("missing", "empty", "zeroed", "cut off", "bit flipped")


def start(world: World, pi: Pi) -> bool:
    """Plugs a Pi in."""
    if pi.is_on:
        return False
    days = world.random.choice([1, 3, 400, -3650]) if world.random.random() < world.unset_clock_rate else 0
    pi.power_on(days)
    world.say(f"{pi} starts" + (f" with its clock off by {-days:+} d" if days else ""))
    # It must ask the nodes that already run before it lets anyone in.
    for other in world.neighbors(pi):
        if other.view and other.is_sound:
            pi.knowledge.learn({c for c in other.knowledge.known if c.key.is_credential}, is_stored=False)
    world.spread()
    return True


def _start_all(world: World, pis: list[Pi]) -> None:
    """In any order, at once or one after the other."""
    is_staggered = world.random.random() < 0.6
    for index, pi in enumerate(world.random.sample(pis, len(pis))):
        if index and is_staggered:
            settle(world)
        start(world, pi)


def _cut_power(world: World, pis: list[Pi]) -> bool:
    if running := [pi for pi in pis if pi.is_on]:
        world.say(f"power cut: {names(running)}")
    for pi in running:
        pi.power_off()
    return bool(running)


def unplug(world: World, pi: Pi) -> bool:
    """One Pi stays off until a later step."""
    return len(world.running) > 1 and _cut_power(world, [pi])


def blackout(world: World, pi: Pi) -> bool:
    """Its home stays off until later steps."""
    return any(other.home != pi.home for other in world.running) and _cut_power(world, world.cluster(pi))


def power_cycle(world: World, pi: Pi) -> bool:
    """Its home loses power, and all its Pis start."""
    _cut_power(world, world.cluster(pi))
    _start_all(world, world.cluster(pi))
    return True


def drawer(world: World, pi: Pi) -> bool:
    """An outdated card runs in place of the others of its home, or of all others."""
    if pi.is_on:
        return False
    _cut_power(world, world.random.choice([world.cluster(pi), world.pis]))
    return start(world, pi)


def set_clock(world: World, pi: Pi) -> bool:
    """A time server answers."""
    if not pi.is_on or not pi.days_behind:
        return False
    world.say(f"{pi} gets the time")
    pi.set_clock()
    return True


def split(world: World, pi: Pi) -> bool:
    """The switch drops a Pi's packets."""
    if not pi.node.reachable:
        return False
    world.say(f"{pi} is split off")
    pi.node.lab.blackhole(pi.node)
    return True


def rejoin(world: World, pi: Pi) -> bool:
    """Undoes `split`."""
    if pi.node.reachable:
        return False
    world.say(f"{pi} is connected again")
    pi.node.lab.unblackhole(pi.node)
    return True


def cut_line(world: World, _: Pi) -> bool:
    """The homes lose each other."""
    if world.is_line_cut:
        return False
    world.say("the line between the homes is cut")
    world.internet.cut_between(*world.internet.homes)
    world.is_line_cut = True
    return True


def mend_line(world: World, _: Pi) -> bool:
    """Undoes `cut_line`."""
    if not world.is_line_cut:
        return False
    world.say("the line is back")
    world.internet.restore()
    world.is_line_cut = False
    return True


def fill(world: World, pi: Pi) -> bool:
    """One card gets full, or all of its home."""
    pis = [other for other in world.random.choice([[pi], world.cluster(pi)]) if not other.is_full]
    for other in pis:
        world.say(f"the card of {other} is full")
        other.fill()
    return bool(pis)


def make_room(world: World, pi: Pi) -> bool:
    """Undoes `fill` in its home."""
    pis = [other for other in world.cluster(pi) if other.is_full]
    for other in pis:
        world.say(f"the card of {other} has room again")
        other.make_room()
    return bool(pis)


def _is_redundant(world: World, pi: Pi, among: list[Pi]) -> bool:
    """Whether another card has all that this one has. Otherwise its loss would excuse anything."""
    others = [other for other in among if other is not pi and other.is_sound and not other.is_blank]
    has_copy = any(visible(pi.knowledge.known, other) <= other.knowledge.stored for other in others)
    return has_copy and not any(other.is_damaged for other in world.pis)


def flash(world: World, pi: Pi) -> bool:
    """A Pi gets a blank card."""
    if not _is_redundant(world, pi, world.cluster(pi)):
        return False
    _cut_power(world, [pi])
    world.say(f"{pi} gets a blank card")
    pi.flash()
    return start(world, pi)


def _damage(world: World, pi: Pi, files: list[Path]) -> None:
    for file in files:
        kind, content = world.random.choice(DAMAGES), bytearray(file.read_bytes())
        world.say(f"{pi}: {file.relative_to(pi.data)} is {kind}")
        position = int(world.random.random() * len(content))
        if kind == "missing":
            file.unlink()
        elif kind == "bit flipped" and content:
            content[position] ^= 1
            file.write_bytes(content)
        else:
            file.write_bytes({"zeroed": bytes(len(content)), "cut off": bytes(content[:-1])}.get(kind, b""))


def damage(world: World, pi: Pi) -> bool:
    """A power cut damages one state file. There is a second copy, so that excuses nothing."""
    if not pi.is_sound:
        return False
    _cut_power(world, [pi])
    files = sorted(file for file in [*pi.data.glob("*"), *pi.data.glob("store/*")] if file.is_file())
    weights = [6 if file.name in ("shared", "settings") else 1 for file in files]
    _damage(world, pi, world.random.choices(files, weights))
    return start(world, pi)


def destroy(world: World, pi: Pi) -> bool:
    """A power cut damages all copies of a state file, or a file of the live release. The node needs another one."""
    release, cluster = pi.view.get(MAIN) or "", world.cluster(pi)
    if release not in world.handles or not _is_redundant(world, pi, cluster if len(cluster) > 1 else world.pis):
        return False
    digest = hashlib.sha256(page(MAIN, release).encode()).hexdigest()
    # Without its ID, the owner won't roll back to a release that may stay damaged.
    patterns = [f"{digest[2:]}", world.handles.pop(release)]
    pattern = world.random.choice(patterns + (["shared*", "settings*", "active*"] if len(cluster) > 1 else []))
    _cut_power(world, world.random.choice([[pi], cluster]))
    _damage(world, pi, sorted(file for file in pi.data.rglob(pattern) if file.is_file()))
    pi.is_damaged, pi.lost = True, set(pi.knowledge.stored)
    if pattern not in patterns:
        # It may heal from the most outdated card.
        pi.knowledge.stored.intersection_update(*(other.knowledge.stored for other in cluster if not other.is_blank))
        pi.knowledge.lose_power()
    return start(world, pi)


def repair_all(world: World) -> None:
    """Ends all faults."""
    for pi in world.pis:
        for repair in (make_room, rejoin, mend_line):
            repair(world, pi)
    world.spread()
    _start_all(world, [pi for pi in world.pis if not pi.is_on])


# With their weights.
FAULTS = {
    unplug: 5, blackout: 2, power_cycle: 2, drawer: 12, split: 3, cut_line: 2, fill: 1.5, flash: 2, damage: 2.5,
    destroy: 3,
}
REPAIRS = {start: 12, set_clock: 6, rejoin: 10, mend_line: 5, make_room: 8}
