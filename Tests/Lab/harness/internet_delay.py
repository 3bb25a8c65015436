"""internet_delay.py DEVICE...: creates TUN devices, and returns each packet to its device after a delay.

Each line on standard input sets the delay in seconds. A line on standard output confirms the start and each change.
"""

import collections
import contextlib
import fcntl
import os
import select
import struct
import sys
import time

TUNSETIFF = 0x400454CA
IFF_TUN, IFF_NO_PI = 0x0001, 0x1000


def open_device(name: str) -> int:
    """Creates a TUN device that lasts as long as this process."""
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN | IFF_NO_PI))
    return device


def main() -> None:
    """Forwards until standard input ends."""
    devices = [open_device(name) for name in sys.argv[1:]]
    queue: collections.deque[tuple[float, int, bytes]] = collections.deque()
    delay = 0.0
    print(flush=True)
    while True:
        timeout = max(0, queue[0][0] - time.monotonic()) if queue else None
        for ready in select.select([0, *devices], [], [], timeout)[0]:
            if ready == 0:
                if not (line := os.read(0, 100)):
                    return
                delay = float(line)
                print(flush=True)
                continue
            with contextlib.suppress(BlockingIOError):
                for _ in range(64):
                    queue.append((time.monotonic() + delay, ready, os.read(ready, 65536)))
        while queue and queue[0][0] <= time.monotonic():
            os.write(*queue.popleft()[1:])


if __name__ == "__main__":
    main()
