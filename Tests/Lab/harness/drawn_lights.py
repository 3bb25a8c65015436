"""Reads the status lights that a daemon draws on its terminal."""

from node import Node


def drawn(node: Node) -> list[str]:
    """The lines of lamps that a daemon has drawn, without the colours: ● lit, ○ dark; green, yellow, red, ACT."""
    lines = [line for line in node.log().replace("\r", "\n").splitlines() if "●" in line or "○" in line]
    return ["".join(lamp for lamp in line if lamp in "●○") for line in lines]


def shown(node: Node) -> str:
    """What the lamps show now; nothing before a daemon has drawn them, which may be after it answers."""
    return (drawn(node) or [""])[-1]
