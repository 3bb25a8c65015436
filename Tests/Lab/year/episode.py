"""One episode: `python3 -m year.episode SEED STEPS FOLDER [KIND…]`, in a mount namespace of its own.

The KINDs of steps are left out. FOLDER gets the steps, and after a failure its reason and each node's log and card.
"""

import faulthandler
import random
import shutil
import signal
import sys
import traceback
from pathlib import Path

from harness.internet import Internet
from year import faults, maintenance, owner, programs
from year.checks import settle, wait_healthy
from year.world import BLOG, MAIN, Violation, World

ACTIONS = owner.ACTIONS | maintenance.ACTIONS | programs.ACTIONS
KINDS = ACTIONS | faults.FAULTS | faults.REPAIRS


def play(world: World, seed: int, steps: int, without: list[str]) -> None:
    """Sets up a site, takes random steps, and repairs everything in the last one."""
    # Swarm testing: each episode lacks some kinds and has more of others, so that rare sequences occur.
    weights = {kind: weight * world.random.choice([0, 1, 1, 3]) for kind, weight in KINDS.items()}
    haste = world.random.choice([0.3, 1])
    weights |= {kind: weight * haste for kind, weight in faults.REPAIRS.items()}
    weights[owner.publish] = KINDS[owner.publish]
    # Most episodes have no app: rollouts are slow, and without a program the status is never 0.
    weights[programs.publish_program] *= world.random.choice([0, 1])
    weights = {kind: weight for kind, weight in weights.items() if kind.__name__ not in without}
    world.start()
    first = world.pis[0]
    owner.protect(world, first)
    owner.publish_release(world, first, MAIN, is_private=True)
    owner.publish_release(world, first, BLOG, is_private=False)
    owner.new_token(world, first)
    if weights.get(programs.publish_program):
        programs.add_app(world, first)
    settle(world)
    if weights.get(owner.restore):
        owner.back_up(world, first)
    for world.step in range(1, steps):
        # A race with another outcome must not shift the random numbers of all later steps.
        world.random = random.Random(f"{seed}/{world.step}")
        while True:
            kind = world.random.choices(list(weights), list(weights.values()))[0]
            pi = world.random.choice(world.running if kind in ACTIONS else world.pis)
            if kind(world, pi):
                break
        if kind in ACTIONS and weights.get(faults.power_cycle) and world.random.random() < 0.06:
            # Right after the acknowledgement.
            faults.power_cycle(world, pi)
        settle(world)
    world.step = steps
    world.say("everything is repaired")
    faults.repair_all(world)
    settle(world)
    for pi in world.pis:
        maintenance.resume(world, pi)
    if weights.get(programs.publish_program):
        programs.publish_program(world, first)
    owner.protect(world, first)
    owner.publish_release(world, first, MAIN, is_private=True)
    settle(world)
    wait_healthy(world)


def keep_evidence(world: World) -> None:
    """Saves each node's status, log and data folder."""
    for pi in world.running:
        done = pi.run("status")
        world.say(f"{pi}: status exits with {done.returncode}")
        shown = "".join(f"{key}: {value}\n" for key, value in pi.view.items())
        (world.folder / f"{pi}.status").write_text(done.stdout + done.stderr + shown + pi.run("releases").stdout)
    for pi in world.pis:
        pi.node.kill()
        (world.folder / f"{pi}.log").write_text(pi.node.log())
        shutil.make_archive(str(world.folder / f"{pi}.data"), "gztar", pi.data)


def main(seed: int, steps: int, folder: Path, without: list[str]) -> int:
    """Returns the exit status. SIGTERM prints each thread's stack before it ends the process."""
    faulthandler.register(signal.SIGTERM, chain=True)
    with Internet() as internet:
        world = World(internet, seed, folder)
        try:
            play(world, seed, steps, without)
        except Exception as error:
            reason = str(error) if isinstance(error, Violation) else f"test: {traceback.format_exc()}"
            (folder / "failure").write_text(reason + "\n")
            keep_evidence(world)
            return 1
        finally:
            for pi in world.running:
                pi.power_off()
    return 0


if __name__ == "__main__":
    sys.exit(main(int(sys.argv[1]), int(sys.argv[2]), Path(sys.argv[3]), sys.argv[4:]))
