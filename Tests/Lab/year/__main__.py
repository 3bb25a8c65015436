"""Random actions of an owner and random faults in two linked homes, in independent episodes with consecutive seeds."""

import argparse
import contextlib
import os
import random
import re
import shutil
import subprocess
import sys
import time
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from pathlib import Path

from bench.demands import demand
from node import BRAMBLE, PROJECT
from year.episode import KINDS

EPISODE_STEPS = 40
# Seconds. Longer than the timeouts of a command and its checks, whose failures say more.
STALL_TIMEOUT = 600
# An episode's namespaces, cards and files go away with its processes, and those end with this one.
ISOLATED = (
    "setpriv", "--pdeathsig=KILL", "unshare", "--mount", "--propagation=private", "sh", "-ec",
    'mkdir -p /run/netns; mount -t tmpfs year /run/netns; mount -t tmpfs year /dev/shm; TMPDIR=/dev/shm exec "$@"', "-",
)


def supervise(command: list[str], folder: Path) -> int:
    """Returns an episode's exit status. Ends it if its list of steps stops growing."""
    # Not a pipe, which a process that outlives the episode would keep open.
    with open(folder / "output", "wb") as output, subprocess.Popen(command, stdout=output, stderr=output) as episode:
        while True:
            size = (folder / "steps").stat().st_size
            with contextlib.suppress(subprocess.TimeoutExpired):
                return episode.wait(STALL_TIMEOUT)
            if (folder / "steps").stat().st_size == size:
                os.write(output.fileno(), f"no progress for {STALL_TIMEOUT} s\n".encode())
                episode.terminate()
                return episode.wait()


def run_episode(seed: int, steps: int, output: Path, without: list[str]) -> tuple[int, str]:
    """Prints the result. Returns the number of steps taken, and the failure if there is one."""
    folder, start = output / str(seed), time.monotonic()
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    (folder / "steps").touch()
    command = [*ISOLATED, sys.executable, "-B", "-m", "year.episode", str(seed), str(steps), str(folder), *without]
    if supervise(command, folder) == 0:
        print(f"seed {seed}: {steps} steps passed in {time.monotonic() - start:.0f} s", flush=True)
        return steps, ""
    listed, reason = (folder / "steps").read_text(), folder / "failure"
    taken = max(map(int, re.findall(r"^[\d:]{8} +(\d+) ", listed, re.MULTILINE)), default=0)
    printed = (folder / "output").read_text(errors="replace")
    failure = f"seed {seed}, step {taken}: {reason.read_text() if reason.exists() else 'test: ' + printed}".strip()
    repeat = f"make test-year SEED={seed} STEPS={steps} EPISODES=1 BRAMBLE={BRAMBLE}"
    repeat += f' WITHOUT="{" ".join(without)}"' if without else ""
    print(f"\n{listed}FAILED {failure}\nlogs: {folder}\nrepeat: {repeat}\n", flush=True)
    return taken, failure


def main() -> int:
    """Starts episodes until the steps are taken, also after a failure."""
    parser = argparse.ArgumentParser(prog="year", description=__doc__)
    parser.add_argument("--steps", type=int, default=1000, help="in all episodes together (1000)")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="of the first episode (random)")
    parser.add_argument("--jobs", type=int, default=4 * (os.cpu_count() or 1), help="episodes at once (4 per core)")
    parser.add_argument("--episodes", type=int, help="at most so many (twice what the steps need)")
    optional = sorted({kind.__name__ for kind in KINDS} - {"publish"})
    parser.add_argument("--without", nargs="*", default=[], choices=optional, help="kinds of steps to leave out")
    parser.add_argument("--output", type=Path, default=Path(PROJECT, ".build", "year"), help="where the logs go")
    options = parser.parse_args()
    episodes = 2 * -(-options.steps // EPISODE_STEPS) if options.episodes is None else options.episodes
    if min(options.steps, options.jobs, episodes) < 1:
        parser.error("the steps, jobs and episodes must be at least 1")
    demand("test-year", "nft")
    start, started, taken, failures = time.monotonic(), 0, 0, []
    running: dict[Future[tuple[int, str]], int] = {}
    with ThreadPoolExecutor(options.jobs) as pool:
        while True:
            steps = min(EPISODE_STEPS, options.steps - taken - sum(running.values()))
            if steps > 0 and len(running) < options.jobs and started < episodes:
                seed, started = options.seed + started, started + 1
                running[pool.submit(run_episode, seed, steps, options.output, options.without)] = steps
            elif not running:
                break
            else:
                for future in wait(running, return_when=FIRST_COMPLETED).done:
                    del running[future]
                    count, failure = future.result()
                    taken += count
                    failures += failure.splitlines()[:1]
    minutes = (time.monotonic() - start) / 60
    print(f"\n{taken} steps in {started} episodes from seed {options.seed}, {minutes:.0f} min: {len(failures)} failed")
    for failure in failures:
        print(failure)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
