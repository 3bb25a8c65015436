"""A site with a netlify.toml, and what it must answer."""

from harness.cluster_settings import status_at
from node import Node

REDIRECT = "[[redirects]]\nfrom = '/old/*'\nto = '/'\n"
RULES = REDIRECT + "[[headers]]\nfor = '/members/*'\n[headers.values]\nBasic-Auth = 'ann:plum'\n"
PAGES = {"index.html": "home", "members/index.html": "secret"}
PROJECT = {"netlify.toml": RULES, **{f"public/{path}": text for path, text in PAGES.items()}}
IN_FORCE = [301, 401, 404, 404]


def answers(node: Node) -> list[int]:
    """The statuses of the redirect, the private page, and both names of the file."""
    return [status_at(node, path) for path in ("/old/x", "/members/", "/netlify.toml", "/_netlify.toml")]
