"""An SNTP server (RFC 4330) whose clock starts at this machine's time. Its argument is how much slower it runs."""

import socket
import struct
import sys
import time

NTP_EPOCH = 2_208_988_800
# No leap second, version 4, server; stratum 1; poll; precision.
HEADER = struct.pack("!BBBb8x4s", 0x24, 1, 6, -20, b"LOCL")


def main() -> None:
    start, dilation = time.time(), int(sys.argv[1])
    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.bind(("", 123))
        while True:
            request, client = server.recvfrom(512)
            now = struct.pack("!Q", int((start + (time.time() - start) / dilation + NTP_EPOCH) * (1 << 32)))
            server.sendto(HEADER + now + request[40:48] + now + now, client)


if __name__ == "__main__":
    main()
