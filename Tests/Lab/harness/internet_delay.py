"""internet_delay.py DEVICE...: creates TUN devices, and returns each packet to its device after a delay.

internet_delay.py --radio MAC STATION PORT: creates two TAP devices, and delays the frames between them. Like an
access point, it drops unicast frames that aren't for the station's MAC, and the station's frames from any other.

Each line on standard input sets the delay in seconds, or the least and the greatest delay and the probability of a
loss. Packets with random delays overtake each other. A line on standard output confirms the start and each change.
"""

import contextlib
import fcntl
import heapq
import os
import random
import select
import struct
import sys
import time

TUNSETIFF = 0x400454CA
IFF_TUN, IFF_TAP, IFF_NO_PI = 0x0001, 0x0002, 0x1000


def open_device(name: str, kind: int) -> int:
    """Creates a TUN or TAP device that lasts as long as this process."""
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), kind | IFF_NO_PI))
    return device


def main() -> None:
    """Forwards until standard input ends."""
    mac = bytes.fromhex(sys.argv[2].replace(":", "")) if sys.argv[1] == "--radio" else None
    devices = [open_device(name, IFF_TAP if mac else IFF_TUN) for name in sys.argv[3 if mac else 1 :]]
    outputs = dict(zip(devices, devices[::-1] if mac else devices, strict=True))
    queue: list[tuple[float, int, bytes]] = []
    least = greatest = loss = 0.0
    print(flush=True)
    while True:
        timeout = max(0, queue[0][0] - time.monotonic()) if queue else None
        for ready in select.select([0, *devices], [], [], timeout)[0]:
            if ready == 0:
                if not (line := os.read(0, 100)):
                    return
                values = [float(word) for word in line.split()]
                least, greatest, loss = values if len(values) > 1 else (values[0], values[0], 0)
                print(flush=True)
                continue
            with contextlib.suppress(BlockingIOError):
                for _ in range(64):
                    data = os.read(ready, 65536)
                    if random.random() < loss:
                        continue
                    if not mac or (data[6:12] == mac if ready == devices[0] else data[0] & 1 or data[:6] == mac):
                        due = time.monotonic() + random.uniform(least, greatest)
                        heapq.heappush(queue, (due, outputs[ready], data))
        while queue and queue[0][0] <= time.monotonic():
            with contextlib.suppress(OSError):  # The device is down.
                os.write(*heapq.heappop(queue)[1:])


if __name__ == "__main__":
    main()
