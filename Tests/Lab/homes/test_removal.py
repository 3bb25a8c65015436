"""What a removed home stops doing, and a code that two homes use."""

from harness import tunnels
from harness.dns_failover import at_knot, points_to, two_homes, wait_points_to, warns
from harness.links import entries, wait_linked


def test_a_removed_home_drops_the_tunnel_that_it_got_also_if_it_only_follows(internet):
    cloudflare = tunnels.Cloudflare(internet)
    home, parents = internet.add_home("home"), internet.add_home("parents", cgnat=True)
    internet.start()
    with tunnels.systemd(home, parents):
        home.bramble("tunnel", "add", "cloudflare", typed=tunnels.token())
        home.publish({"index.html": "from both"})
        internet.link(home, parents, "--follow-only", "--share-credentials")
        tunnels.wait_connected(parents)
        said = home.bramble("home", "remove", "parents")
        assert "stops using what it got from other homes: tunnel.cloudflare" in said
        internet.wait_until(lambda: cloudflare.connectors() == [home.public_address], "its connector stops", 120)
        assert parents.json("tunnel", "list") == [] and parents.http().body == b"from both"
        assert not warns(parents, "tunnel")


def test_a_home_that_leaves_drops_the_dns_provider_and_can_take_it_back(internet):
    home, parents = two_homes(internet, at_knot(internet))
    parents.bramble("config", "set", "dns.ttl", "2s")
    assert "stops using what it got from other homes: dns.secret" in parents.bramble("home", "remove", "parents")
    assert "rfc2136" not in parents.bramble("config", "show")
    assert "this home's removal" in parents.bramble("config", "history")
    internet.change_address(home)
    wait_points_to(internet, home)
    internet.stays_true(lambda: points_to(internet, home), "the names stay", 5)
    parents.bramble("config", "undo")
    assert "rfc2136" in parents.bramble("config", "get", "dns.provider")


def test_a_removed_home_keeps_the_credentials_that_were_set_in_it(internet):
    home, parents = two_homes(internet, at_knot(internet))
    assert "goes on using what was set in it" in parents.bramble("home", "remove", "home")
    internet.wait_until(lambda: entries(home.nodes[0])["home"].get("removed"), "the removed home knows")
    for place in (home, parents):
        assert "rfc2136" in place.bramble("config", "get", "dns.provider")


def test_of_two_homes_that_use_one_code_at_nodes_that_are_apart_only_the_first_stays(internet):
    home = internet.add_home("home", nodes=2)
    parents, second = internet.add_home("parents", cgnat=True), internet.add_vps("second")
    internet.start()
    code = home.json("home", "invite", "parents", "--address", home.public_address)["code"]
    one, other = home.nodes
    other.stop()
    home.wait_formed(one)
    parents.bramble("home", "join", code, "--yes")
    one.stop()
    other.start(write=False)
    home.wait_formed(other)
    second.bramble("home", "join", code, "--yes")
    one.start(write=False)
    internet.wait_until(lambda: entries(second.nodes[0])["parents"].get("removed"), "the second is removed", 120)
    wait_linked(home, parents)
    kept = entries(parents.nodes[0])["parents"]["id"]
    for node in home.nodes:
        assert list(entries(node)) == ["home", "parents"] and entries(node)["parents"]["id"] == kept
    assert warns(home, 'Two homes used the code for "parents"') and warns(home, kept)
