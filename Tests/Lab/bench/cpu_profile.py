"""Samples processes with perf, and groups their CPU time by category, thread and function."""

import re
import subprocess
import tempfile
from collections import Counter
from typing import NamedTuple

from bench.children import HarnessError

# The first pattern that matches "object symbol" wins.
CATEGORIES = {
    "kernel": r"^\[kernel",
    "crypto": r"^lib(crypto|ssl)\.|BoringSSL|bssl|25519|nistz| _?(aes|gcm|chacha|sha\d|ptls|fiat_|fe4?_|bn_)",
    "libc": r"^(libc\.|ld-|\[vdso)",
    "Swift runtime": r"^libswift| _*swift(_|::)| (bool|void) swift::| \$s[sS]",
    "SwiftNIO": r" \$s\d+_?NIO",
    "own code": r"",
}


class Profile(NamedTuple):
    """Sample counts, grouped in three ways."""

    categories: Counter[str]
    threads: Counter[str]
    functions: Counter[str]


def parse(report: str) -> Profile:
    """Parses tab-separated lines of sample count, thread, object and symbol."""
    profile = Profile(Counter(), Counter(), Counter())
    for line in filter(str.strip, report.splitlines()):
        count, thread, binary, symbol = (field.strip() for field in line.split("\t")[:4])
        symbol = re.sub(r"^\[.\] ", "", symbol)
        category = next(name for name, pattern in CATEGORIES.items() if re.search(pattern, f"{binary} {symbol}"))
        profile.categories[category] += int(count)
        profile.threads[thread] += int(count)
        profile.functions[symbol] += int(count)
    return profile


def record(pids: list[int], seconds: float) -> Profile:
    """Samples by timer, because virtual machines often lack hardware counters."""
    with tempfile.TemporaryDirectory(prefix="bramble-perf-") as folder:
        data, targets = f"{folder}/perf.data", ",".join(map(str, pids))
        perf("record", "-N", "-e", "cpu-clock", "-F", "2999", "-o", data, "-p", targets, "--", "sleep", str(seconds))
        profile = parse(perf("report", "-i", data, "--stdio", "-q", "-t", "\t", "-F", "sample,comm,dso,sym"))
    if not profile.categories:
        raise HarnessError(f"perf took no samples of {targets}")
    return profile


def perf(*arguments: str) -> str:
    """Runs perf and returns its output."""
    done = subprocess.run(["perf", *arguments], capture_output=True, text=True, check=False, timeout=600)
    if done.returncode:
        raise HarnessError(f"perf {arguments[0]} failed: {done.stderr}")
    return done.stdout


def percentages(samples: Counter[str], limit: int | None = None) -> dict[str, float]:
    """The largest entries, in percent of all samples."""
    return {name: round(100 * count / samples.total(), 1) for name, count in samples.most_common(limit)}
