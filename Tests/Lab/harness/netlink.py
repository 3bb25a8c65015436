"""An interface's addresses, straight from the kernel. Tests poll them, and starting `ip` takes several milliseconds."""

import socket
import struct

from namespace import within

RTM_NEWADDR, RTM_GETADDR = 20, 22
# NLM_F_REQUEST and NLM_F_DUMP.
DUMP = 0x301
IFA_ADDRESS, IFA_LOCAL = 1, 2


def addresses_of(namespace: str, interface: str) -> list[str]:
    """The IPv4 and IPv6 addresses, in the order in which `ip address` shows them."""
    return within(namespace, lambda: _dump(socket.if_nametoindex(interface)))


def _dump(wanted: int) -> list[str]:
    found: list[str] = []
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE) as wire:
        wire.send(struct.pack("=IHHII8x", 24, RTM_GETADDR, DUMP, 1, 0))
        while True:
            messages = wire.recv(1 << 16)
            while messages:
                length, kind = struct.unpack_from("=IH", messages)
                if kind != RTM_NEWADDR:
                    return found
                family, index = struct.unpack_from("=B3xI", messages, 16)
                if index == wanted:
                    values = _attributes(messages[24:length])
                    found.append(socket.inet_ntop(family, values.get(IFA_LOCAL) or values[IFA_ADDRESS]))
                messages = messages[length + 3 & ~3 :]


def _attributes(data: bytes) -> dict[int, bytes]:
    values = {}
    while data:
        length, kind = struct.unpack_from("=HH", data)
        values[kind], data = data[4:length], data[length + 3 & ~3 :]
    return values
