"""An interface's addresses, straight from the kernel. Tests poll them, and starting `ip` takes several milliseconds."""

import socket
import struct
from fnmatch import fnmatch

from namespace import within

RTM_NEWADDR, RTM_GETADDR = 20, 22
# NLM_F_REQUEST and NLM_F_DUMP.
DUMP = 0x301
IFA_ADDRESS, IFA_LOCAL = 1, 2


def addresses_of(namespace: str, *patterns: str) -> list[str]:
    """The IPv4 and IPv6 addresses of the interfaces whose names match, in the order of `ip address`."""

    def indices() -> set[int]:
        return {index for index, name in socket.if_nameindex() if any(fnmatch(name, each) for each in patterns)}

    return within(namespace, lambda: _dump(indices()))


def _dump(wanted: set[int]) -> list[str]:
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
                if index in wanted:
                    values = _attributes(messages[24:length])
                    found.append(socket.inet_ntop(family, values.get(IFA_LOCAL) or values[IFA_ADDRESS]))
                messages = messages[length + 3 & ~3 :]


def _attributes(data: bytes) -> dict[int, bytes]:
    values = {}
    while data:
        length, kind = struct.unpack_from("=HH", data)
        values[kind], data = data[4:length], data[length + 3 & ~3 :]
    return values
