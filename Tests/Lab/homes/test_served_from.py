"""`X-Served-From` names the home."""

import pytest
from harness.internet_homes import BaseHome
from harness.programs import SETTINGS, Program, well


def served_from(home: BaseHome, path: str, *options: str) -> list[str]:
    """All values of the header in a response over HTTPS."""
    curl = ("curl", "-qksS", "--noproxy", "*", "-o", "/dev/null", "-D", "-", *options)
    done = home.internet.visitor.run(*curl, f"https://{home.public_address}{path}")
    lines = done.stdout.lower().splitlines()
    return [line.split()[1] for line in lines if line.startswith("x-served-from:")] if lines else ["no answer"]


@pytest.mark.short
def test_every_response_names_the_home_once_it_has_a_name(internet):
    home = internet.add_vps("attic")
    Program(home.nodes[0])
    home.start(sections=SETTINGS)
    internet.wait_until(lambda: well(home.nodes[0]) and served_from(home, "/") == [], "it serves, without the header")
    assert served_from(home, "/guestbook/?from=forged") == ["forged"]

    for name in ("attic", "cellar"):
        home.bramble("home", "rename", name)
        for version in ("--http1.1", "--http2"):
            for path in ("/", "/missing", "/%zz", "/.bramble/health", "/guestbook/?from=forged", "/guestbook/garbage"):
                internet.wait_until(lambda p=path, v=version, n=name: served_from(home, p, v) == [n], f"{path} {name}")
