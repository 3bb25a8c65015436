"""Two linked homes, and the sites and tokens that they share."""

from harness.internet import Internet
from harness.internet_homes import BaseHome
from harness.releases import write

BLOG = "blog.example.org"
ANN = 'protect."/private".users.ann'


def page(home: BaseHome, path: str = "/", host: str = "") -> bytes:
    """What the home's first running node answers."""
    return home.http(path, address=home.running[0].address, headers={"Host": host} if host else None).body


def wait_page(home: BaseHome, text: str, host: str = "", timeout: float = 120) -> None:
    """Waits until a home has this front page."""
    home.internet.wait_until(lambda: page(home, host=host) == text.encode(), f"{home.name} has {text}", timeout)


def folder(home: BaseHome, text: str) -> str:
    """A new folder with a front page."""
    write(f"{home.directory}/{text}/index.html", text)
    return f"{home.directory}/{text}"


def tokens(home: BaseHome) -> str:
    """The list of tokens."""
    return home.bramble("token", "list", "--json")


def linked(internet: Internet, *options: str, nodes: int = 1) -> tuple[BaseHome, BaseHome]:
    """Two homes that have the site "first". The second one has `nodes` nodes, and joined with `options`."""
    home, parents = internet.add_home("home"), internet.add_home("parents", nodes=nodes, cgnat=True)
    internet.start()
    home.publish({"index.html": "first", "private/index.html": "secret"})
    internet.link(home, parents, *options)
    wait_page(parents, "first")
    return home, parents
