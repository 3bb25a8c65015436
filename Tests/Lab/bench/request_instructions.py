"""Instructions per request of the arm64 build, on an emulated Cortex-A72 without AES and SHA instructions: a Pi 4.

Only the web server's thread counts, and not the kernel. Each figure is the difference between a long and a short run,
so it has nothing of the connections' setup. It fails unless TLS 1.2 and 1.3 choose ChaCha20 there, and AES on a
processor that has the instructions. Prints a table and writes .build/bench/instructions.json.
"""

import argparse
import contextlib
import os
import socket
import ssl
import subprocess
import sys
import tempfile
import time

from bench import handshake, table
from bench.balance import APP, App
from bench.children import HarnessError
from bench.demands import demand
from bench.instructions import QEMU, InstructionCounter
from bench.progress import say
from bench.web import LOADS, Load, enter_private_network, make_site
from bench.web_servers import Bramble
from harness.certificates import make_certificate
from node import BRAMBLE, PROJECT

OUTPUT = os.path.join(PROJECT, ".build", "bench", "instructions.json")
COUNTED = [load for load in LOADS if load.path not in ("/100m.bin", "/packed/page.html")]
COUNTED.append(Load("small app requests", "/small", 0))


class Emulated(Bramble):
    """The cross build under qemu-user, whose options are in `variables`."""

    settings = Bramble.settings + f'[[app]]\nname = "bench"\npath = "/small"\nport = {APP}\n'
    start_timeout = 300

    def __init__(self, folder: str, port: int, **variables: str) -> None:
        self.variables = {"QEMU_CPU": "cortex-a72", **variables}
        super().__init__(folder, port)

    def command(self) -> list[str]:
        """As `Bramble.command`."""
        return ["env", *(f"{name}={value}" for name, value in self.variables.items()), *super().command()]


def connect_https(server: Emulated) -> socket.socket:
    """Retries, because the HTTPS listener opens after the HTTP one."""
    for _ in range(server.start_timeout):
        with contextlib.suppress(ConnectionRefusedError):
            return socket.create_connection(("127.0.0.1", server.port + 1), 60)
        time.sleep(1)
    raise HarnessError("the HTTPS port doesn't open")


def check_cipher(server: Emulated, wanted: str) -> None:
    """Connects as a PC's browser does, which prefers AES."""
    for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.minimum_version = context.maximum_version = version
        context.set_ciphers("ECDHE+AES128+AESGCM:ECDHE+CHACHA20")
        with context.wrap_socket(connect_https(server)) as wire:
            negotiated = wire.cipher()
        assert negotiated
        cipher = negotiated[0]
        say(f"{version.name}: {cipher}")
        if wanted not in cipher:
            raise HarnessError(f"{version.name} has {cipher} instead of {wanted}")


def count(server: Emulated, counter: InstructionCounter, load: Load, requests: int) -> int:
    """The instructions of the busiest thread for so many requests."""
    address = f"{'https' if load.secure else 'http'}://127.0.0.1:{server.port + load.secure}{load.path}"
    options = ["-m8"] if load.http2 else ["--h1"]
    options += [f"-c{requests}", "-r1", "--rate-period=200ms"] if load.closes else ["-c4"]
    options += [part for header in load.headers for part in ("-H", header)]
    before = counter.read()
    done = subprocess.run(["h2load", f"-n{requests}", *options, address], capture_output=True, text=True, check=False)
    if f" {requests} 2xx" not in done.stdout:
        raise HarnessError(f"{address}: {done.stdout}")
    # Until the connections are closed.
    time.sleep(0.5)
    return max(now - earlier for now, earlier in zip(counter.read(), before, strict=True))


def measure(folder: str) -> list[table.Row]:
    """Checks the ciphers, and counts each load."""
    shim = f"{folder}/no_crypto.so"
    source = os.path.join(os.path.dirname(__file__), "no_crypto.c")
    target = ["--target=aarch64-linux-gnu", "-fuse-ld=lld", "-nostdlib", "-shared", "-fPIC"]
    subprocess.run(["clang", *target, "-o", shim, source], check=True)
    with contextlib.ExitStack() as stack:
        stack.callback(App(folder, APP).end)
        with contextlib.ExitStack() as first:
            server = Emulated(folder, 8000)
            first.callback(server.end)
            check_cipher(server, "AES")
        counter = InstructionCounter(folder)
        server = Emulated(folder, 8000, QEMU_SET_ENV=f"LD_PRELOAD={shim}", **counter.variables)
        stack.callback(server.end)
        check_cipher(server, "CHACHA20")
        rows = []
        for load in COUNTED:
            short, long = (5, 55) if load.closes else (20, 120) if "1m" in load.path else (400, 4400)
            # The first run fills the caches.
            _, few, many = (count(server, counter, load, requests) for requests in (short, short, long))
            rows.append(table.Row(load.name, "instructions", [table.Figure((many - few) / (long - short))]))
            say(f"{load.name}: {rows[-1].figures[0]}")
        return rows


def main() -> int:
    """Measures, and prints the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--output", default=OUTPUT, help="where the JSON goes")
    options = parser.parse_args()
    demand("bench-instructions", QEMU, "clang", "h2load", "nginx", "taskset")
    enter_private_network()
    with tempfile.TemporaryDirectory(prefix="bramble-bench-") as folder:
        os.chmod(folder, 0o755)
        os.makedirs(f"{folder}/site")
        make_site(f"{folder}/site")
        # Hashing it takes long under emulation.
        os.remove(f"{folder}/site/100m.bin")
        make_certificate(folder)
        handshake.prefer_as_browsers_do(folder)
        try:
            rows = measure(folder)
        except HarnessError as error:
            print(f"bench-instructions: {error}", file=sys.stderr)
            return 1
    table.write(options.output, ["bramble"], rows, {"binary": BRAMBLE})
    print(f"\n{table.text(['bramble'], rows)}\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
