"""What the tests of mirrors share."""

import hashlib
import tempfile
import threading
from collections.abc import Callable, Mapping
from pathlib import Path

from harness.alert_services import inline_table
from harness.cluster_settings import PLUM, config, run
from harness.garage import Garage, Request
from lab import Answer
from node import NoAnswer, Node

Files = Mapping[str, str | bytes | Path]


def succeed(node: Node, *words: str, typed: str = "") -> str:
    done = run(node, *words, typed=typed)
    assert done.returncode == 0, f"{words}: {done.stdout}{done.stderr}\n{node.log()[-2000:]}"
    return done.stdout


def as_bytes(content: str | bytes) -> bytes:
    return content.encode() if isinstance(content, str) else content


def publish(node: Node, files: Files, *options: str) -> None:
    """Publishes these files. A `Path` is the target of a symbolic link."""
    folder = Path(tempfile.mkdtemp(dir=node.directory))
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        if isinstance(content, Path):
            (folder / name).symlink_to(content)
        else:
            (folder / name).write_bytes(as_bytes(content))
    succeed(node, "publish", str(folder), "--force", *options)


def add(node: Node, bucket: Garage, name: str = "spare", /, **fields: str) -> None:
    config(node, "set", f"mirror.{name}", inline_table(bucket.fields() | fields))


def protect(node: Node, path: str) -> None:
    config(node, "set", f"protect.{path}.users.ann", PLUM)


def mirror(node: Node, name: str = "spare") -> dict:
    return next(each for each in node.status().report["mirrors"] if each["name"] == name)


def wait_state(node: Node, state: str = "current", name: str = "spare") -> dict:
    def reached() -> dict:
        status = mirror(node, name)
        if status["state"] != state:
            raise NoAnswer(str(status))
        return status

    return node.lab.wait_until(reached, f"{name} is {state}")


def tags(files: Mapping[str, str | bytes]) -> dict[str, str]:
    """What `Garage.objects` returns for a bucket with these files."""
    return {name: hashlib.md5(as_bytes(content)).hexdigest() for name, content in files.items()}


def many(count: int, text: str = "") -> dict[str, str]:
    return {"index.html": f"home {text}"} | {f"f/{number}.txt": f"{number} {text}" for number in range(count)}


def deleted(request: Request) -> bool:
    return request.method == "DELETE" or request.query.startswith("delete")


def writes(bucket: Garage) -> list[str]:
    """The keys that were written, and `-` for each delete, in order."""
    requests = [each for each in bucket.proxy.requests if each.method == "PUT" or deleted(each)]
    return ["-" if deleted(each) else each.key for each in requests]


def after_puts(count: int, action: Callable[[Request], Answer | None]) -> Callable[[Request], Answer | None]:
    """A fault that begins after so many uploads."""
    lock, seen = threading.Lock(), []

    def fault(request: Request) -> Answer | None:
        with lock:
            seen.extend([request] if request.method == "PUT" else [])
            is_due = len(seen) > count
        return action(request) if is_due else None

    return fault
