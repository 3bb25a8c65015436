"""Routers and DNS zones as people have them."""

from conditions.rows import Working
from conditions.scene import BLOG, Scene
from harness import tunnels
from harness.dns_failover import NAME, NAMES, at_fake, at_knot, settings, wait_points_to, wait_standby
from harness.dns_providers import FakeProvider
from harness.internet_lines import inside, nft
from harness.internet_servers import Pebble
from harness.programs import Program
from homes.public_names import wait_valid
from lab import FLOATING

WWW = f"www.{NAME}"
HAIRPIN = {"hairpin": True}


@Working()
def no_hairpin_nat(scene: Scene) -> None:
    scene.internet.start_pebble()
    scene.start_public(at_knot(scene.internet), https={"names": NAMES, "issuer": Pebble.directory})
    scene.visit_url(f"https://{WWW}/")


@Working()
def the_router_shows_its_own_page_to_the_lan(scene: Scene) -> None:
    scene.callback(Program.outside(scene.home.router.namespace, "router", 80).kill)
    scene.start_public(at_knot(scene.internet))


@Working(advice="port_forwarding")
def ports_are_forwarded_by_hand_after_upnp_failed(scene: Scene) -> None:
    scene.start_public(at_knot(scene.internet), internet={"forward_ports": True})


@Working(router=HAIRPIN | {"forward": (443,)})
def only_https_is_forwarded(scene: Scene) -> None:
    certificate, key = scene.internet.certificate(*NAMES)
    scene.start_public(at_knot(scene.internet), https={"certificate": certificate, "key": key})
    scene.visit_url(f"https://{NAME}/")


@Working(router={"cgnat": True, "ipv6": True})
def only_ipv6_is_public(scene: Scene) -> None:
    scene.start_public(at_knot(scene.internet, records="AAAA"))


@Working(router={"cgnat": True})
def a_tunnel_behind_cgnat(scene: Scene) -> None:
    tunnels.Cloudflare(scene.internet)
    scene.enter_context(tunnels.systemd(scene.home))
    scene.start()
    tunnels.add_cloudflare(scene.home)
    scene.visit_url(f"http://{tunnels.SITE}/")


@Working(router=HAIRPIN)
def the_names_point_to_a_linked_home(scene: Scene) -> None:
    internet = scene.internet
    internet.start_stun()
    parents = internet.add_home("parents", 1, settings(at_knot(internet)))
    internet.start(parents)
    scene.start(**settings())
    wait_points_to(internet, parents)
    internet.link(parents, scene.home)
    wait_standby(parents, scene.home)
    scene.visit_url(f"http://{NAME}/")


@Working(router=HAIRPIN)
def zone_with_mail_records_at_the_apex(scene: Scene) -> None:
    dns = scene.internet.dns
    dns.set(NAME, "MX", "10 mail.example.net.")
    dns.set(NAME, "TXT", "v=spf1 mx -all", "google-site-verification=abc")
    dns.set(NAME, "CAA", '0 issue "letsencrypt.org"')
    dns.set(f"_dmarc.{NAME}", "TXT", "v=DMARC1; p=reject")
    scene.start_public(at_knot(scene.internet))


@Working(router=HAIRPIN)
def zone_with_wildcard_addresses_and_texts(scene: Scene) -> None:
    dns = scene.internet.dns
    dns.set(f"*.{NAME}", "A", "192.0.2.1", "192.0.2.2")
    dns.set(f"*.{NAME}", "AAAA", "2001:db8::1")
    dns.set(f"*.{NAME}", "TXT", "v=spf1 -all")
    scene.start_public(at_knot(scene.internet))
    scene.visit_url(f"http://{WWW}/")


@Working(router=HAIRPIN)
def zone_with_a_wildcard_cname(scene: Scene) -> None:
    scene.internet.dns.set(f"*.{NAME}", "CNAME", f"{NAME}.")
    scene.start_public(at_knot(scene.internet, names=[*NAMES, f"pi.home.{NAME}"]))
    scene.visit_url(f"http://pi.home.{NAME}/")


@Working(router=HAIRPIN)
def zone_with_a_wildcard_of_brambles(scene: Scene) -> None:
    scene.internet.start_pebble()
    names = [NAME, f"*.{NAME}"]
    scene.start_public(at_knot(scene.internet, names=names), https={"names": names, "issuer": Pebble.directory})
    scene.visit_url(f"https://{BLOG}/")


@Working(router=HAIRPIN)
def zone_with_www_as_a_cname_to_the_apex(scene: Scene) -> None:
    scene.internet.dns.set(WWW, "CNAME", f"{NAME}.")
    scene.start_public(at_knot(scene.internet))
    scene.visit_url(f"http://{WWW}/")


@Working(router=HAIRPIN)
def zone_at_cloudflare_with_www_as_a_cname(scene: Scene) -> None:
    provider = scene.enter_context(FakeProvider.on(scene.internet, "cloudflare"))
    provider.put(WWW, "CNAME", NAME)
    scene.internet.dns.set(WWW, "CNAME", f"{NAME}.")
    scene.start_public(at_fake(provider))
    wait_points_to(scene.internet, scene.home, [NAME])
    scene.visit_url(f"http://{WWW}/")


@Working()
def zone_at_cloudflare_with_proxied_records(scene: Scene) -> None:
    internet, origin = scene.internet, scene.home.public_address
    provider = scene.enter_context(FakeProvider.on(internet, "cloudflare"))
    edge = internet.add_host("edge")
    inside(edge.namespace, "sysctl", "net.ipv4.ip_forward=1")
    forward = f"chain in {{ type nat hook prerouting priority 0; tcp dport {{ 80, 443 }} dnat to {origin}; }}"
    nft(
        edge.namespace,
        f"table ip edge {{ {forward}; chain out {{ type nat hook postrouting priority 0; masquerade; }}; }}",
    )
    provider.put(NAME, "A", "192.0.2.1", proxied=True)
    scene.start_public(at_fake(provider, names=[NAME]))
    internet.wait_until(lambda: provider.details(NAME)[0]["content"] == origin, "the record has the origin")
    # The API has the origin, and resolvers get the edge.
    internet.dns.set(NAME, "A", edge.address)
    internet.dns.flush_cache()


@Working(router=HAIRPIN | {"ipv6": True})
def zone_with_the_owners_aaaa_record(scene: Scene) -> None:
    scene.internet.dns.set(NAME, "AAAA", scene.victim.address6)
    scene.start_public(at_knot(scene.internet, records="A"))
    scene.visit_url(f"http://{NAME}/", "--ipv6")


@Working(router=HAIRPIN)
def zone_at_duckdns(scene: Scene) -> None:
    provider = scene.enter_context(FakeProvider.on(scene.internet, "duckdns"))
    scene.start_public(at_fake(provider, names=["pi.duckdns.org"]))
    scene.visit_url("http://pi.duckdns.org/")


@Working(router={"forward": ()})
def zone_with_a_lan_address_for_a_certificate(scene: Scene) -> None:
    scene.internet.start_pebble()
    scene.internet.dns.set(WWW, "A", FLOATING)
    scene.start(dns=at_knot(scene.internet, names=[]), https={"names": [WWW], "issuer": Pebble.directory})
    wait_valid(scene.home)
