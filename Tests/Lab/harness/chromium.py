"""A real browser at a place on the wire, steered by its own protocol over a pipe."""

import json
import os
import select
import subprocess
import time
from typing import Self

OPTIONS = """--headless=new --no-sandbox --no-first-run --disable-gpu --disable-dev-shm-usage --mute-audio
--disable-background-networking --disable-component-update --disable-sync --autoplay-policy=no-user-gesture-required
--remote-debugging-pipe""".split()


class PageError(Exception):
    """The page's script has failed."""


class Chromium:
    """One window, in a `with` statement. `home` is its own: no setting of this machine counts."""

    def __init__(self, namespace: str, home: str, names: dict[str, str], authority: str | None = None) -> None:
        """`names`: the addresses of hosts. `authority`: the file of one that it trusts, as people install it."""
        store = f"{home}/.pki/nssdb"
        os.makedirs(store)
        subprocess.run(["certutil", "-N", "--empty-password", "-d", f"sql:{store}"], check=True)
        if authority:
            trust = ["certutil", "-A", "-n", "cluster", "-t", "C,,", "-i", authority, "-d", f"sql:{store}"]
            subprocess.run(trust, check=True)
        rules = ", ".join(f"MAP {name} {address}" for name, address in names.items())
        to_browser, from_browser = os.pipe(), os.pipe()
        # It reads from descriptor 3 and writes to 4.
        pipes = 'exec 3<&"$1" 4>&"$2"; shift 2; exec "$@"'
        with open(f"{home}/log", "wb") as log:
            self._process = subprocess.Popen(
                ["bash", "-c", pipes, "bash", str(to_browser[0]), str(from_browser[1]),
                 "nsenter", f"--net=/run/netns/{namespace}", "--",
                 "chromium", *OPTIONS, f"--user-data-dir={home}/profile",
                 f"--host-resolver-rules={rules}", "about:blank"],
                env={**os.environ, "HOME": home}, pass_fds=(to_browser[0], from_browser[1]),
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)  # fmt: skip
        os.close(to_browser[0])
        os.close(from_browser[1])
        self._writing, self._reading = to_browser[1], from_browser[0]
        self._received, self._count, self._session = b"", 0, None
        # All that it has told of itself: of requests, answers, warnings.
        self.events: list[dict] = []

    def __enter__(self) -> Self:
        target = self.ask("Target.createTarget", url="about:blank")["targetId"]
        self._session = self.ask("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
        for domain in ("Page", "Network", "Log", "Runtime"):
            self.ask(f"{domain}.enable")
        return self

    def __exit__(self, *_: object) -> None:
        os.close(self._writing)
        os.close(self._reading)
        try:
            # It ends with its pipe.
            self._process.wait(20)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()

    def ask(self, method: str, **parameters: object) -> dict:
        """Has it do something, and answers what came of it."""
        self._count += 1
        message = {"id": self._count, "method": method, "params": parameters}
        if self._session:
            message["sessionId"] = self._session
        os.write(self._writing, json.dumps(message).encode() + b"\0")
        while (answer := self._next()).get("id") != self._count:
            self.events.append(answer)
        if "error" in answer:
            raise PageError(f"{method}: {answer['error']}")
        return answer["result"]

    def _next(self, patience: float = 120) -> dict:
        end = time.monotonic() + patience
        while b"\0" not in self._received:
            ready, _, _ = select.select([self._reading], [], [], max(0, end - time.monotonic()))
            more = os.read(self._reading, 1 << 20) if ready else b""
            if not more:
                raise PageError("the browser says nothing any more")
            self._received += more
        message, _, self._received = self._received.partition(b"\0")
        return json.loads(message)

    def open(self, address: str) -> None:
        """Opens an address, and waits until the page with all that is in it is there."""
        before = len(self.events)
        problem = self.ask("Page.navigate", url=address).get("errorText")
        if problem:
            raise PageError(f"{address}: {problem}")
        while not any(event.get("method") == "Page.loadEventFired" for event in self.events[before:]):
            self.events.append(self._next())

    def run(self, script: str) -> object:
        """Runs the body of an async function in the page, and answers what it returns."""
        result = self.ask(
            "Runtime.evaluate", expression=f"(async () => {{ {script} }})()", awaitPromise=True, returnByValue=True
        )
        if "exceptionDetails" in result:
            raise PageError(str(result["exceptionDetails"].get("exception", result)))
        return result["result"].get("value")

    def told(self, method: str) -> list[dict]:
        """All that it has told of this kind."""
        return [event["params"] for event in self.events if event.get("method") == method]
