"""Times the steps of a takeover after SIGKILL, from the frames that enter the lab's switch."""

import contextlib
import signal
import socket
import struct
import time

from bench.children import HarnessError
from lab import FLOATING, PORT, Lab
from namespace import socket_in
from node import Node
from wire import ETH_P_ALL, IPV4

ARP, FIN, RST = 0x0806, 1, 4
SO_TIMESTAMPNS = 35
STEPS = ("the lifeline closes", "the reconnect is refused", "the address is announced")
TIMEOUT = 10


def step_of(frame: bytes, victim: str) -> str | None:
    """The step that an Ethernet frame shows, if any. `victim` is the killed node's own IPv4 address."""
    kind = int.from_bytes(frame[12:14], "big")
    if kind == ARP and frame[28:32] == frame[38:42] == socket.inet_aton(FLOATING):
        return STEPS[2]
    if kind != IPV4 or frame[23] != socket.IPPROTO_TCP or frame[26:30] != socket.inet_aton(victim):
        return None
    port, sequence, flags = struct.unpack_from("!H2xI5xB", frame, 14 + (frame[14] & 15) * 4)
    if port != PORT or not flags & (FIN | RST):
        return None
    # The reset that answers a SYN has sequence number 0 (RFC 9293, 3.10.7.1).
    return STEPS[1] if flags & RST and sequence == 0 else STEPS[0]


def trace(lab: Lab, leader: Node) -> dict[str, float]:
    """Kills the leader. Returns the milliseconds from the signal to each step that was seen."""
    times: dict[str, float] = {}
    with contextlib.ExitStack() as stack:
        # The kernel turns packet timestamps on asynchronously, so an unbound socket requests them in advance.
        unbound = stack.enter_context(socket_in(lab.switch, socket.AF_INET, socket.SOCK_DGRAM))
        unbound.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
        # Let the lifelines connect, and the leader finish its own announcements.
        time.sleep(3)
        capture = stack.enter_context(socket_in(lab.switch, socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL)))
        capture.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
        capture.settimeout(TIMEOUT)
        killed = time.time_ns()
        leader.signal(signal.SIGKILL)
        while STEPS[2] not in times:
            frame, control, _, (port, _, direction, *_) = capture.recvmsg(128, socket.CMSG_SPACE(16))
            seconds, nanoseconds = struct.unpack("qq", control[0][2])
            elapsed = (seconds * 10**9 + nanoseconds - killed) / 1e6
            if elapsed > 1000 * TIMEOUT:
                raise HarnessError(f"no node announced the address\n{lab.describe()}")
            step = step_of(frame, leader.address)
            is_stale = step == STEPS[2] and port == leader.name
            if step and not is_stale and port != "br0" and direction != socket.PACKET_OUTGOING:
                times.setdefault(step, elapsed)
    leader.kill()
    return times
