"""Faults of tunnels, DNS, the router, public certificates and linked homes."""

from conditions.rows import Fault, Steps
from conditions.scene import BLOG, NO_ANSWER, Scene
from harness import tunnels
from harness.dns_failover import NAME, at_fake, at_knot, settings, wait_points_to
from harness.dns_providers import FakeProvider
from harness.internet_homes import Home
from harness.internet_servers import Pebble
from namespace import firewall, ip


def add_tunnel(scene: Scene) -> tunnels.Cloudflare:
    cloudflare = tunnels.Cloudflare(scene.internet)
    scene.enter_context(tunnels.systemd(scene.home))
    tunnels.add_cloudflare(scene.home)
    tunnels.wait_connected(scene.home)
    scene.visit_url(f"http://{tunnels.SITE}/")
    return cloudflare


def link_parents(scene: Scene) -> Home:
    parents = scene.internet.add_home("parents", 1, settings())
    scene.internet.start(parents)
    scene.internet.link(scene.home, parents)
    return parents


@Fault("tunnel_down", "outage", "tunnels", visitors=530, delay=6)
def the_tunnel_is_down(scene: Scene) -> Steps:
    scene.start()
    cloudflare = add_tunnel(scene)
    yield
    scene.internet.cut_between(scene.home, cloudflare.host)
    yield
    scene.internet.restore()


@Fault("dns_provider", "outage", "dns", visitors=NO_ANSWER, delay=30)
def the_dns_provider_refuses_the_token_and_the_address_changes(scene: Scene) -> Steps:
    provider = scene.enter_context(FakeProvider.on(scene.internet, "cloudflare"))
    scene.start_public(at_fake(provider))
    yield
    scene.configure("dns.secret", "revoked")
    scene.internet.change_address(scene.home)
    yield
    scene.configure("dns.secret", provider.credentials["token"])
    wait_points_to(scene.internet, scene.home)
    scene.internet.dns.flush_cache()


@Fault("offline", "outage", "outside", visitors=NO_ANSWER, delay=15)
def one_unplugged_router_is_one_message(scene: Scene) -> Steps:
    scene.start_public(at_knot(scene.internet, names=[NAME]))
    link_parents(scene)
    add_tunnel(scene)
    scene.visit_url(f"http://{scene.home.public_address}/")
    yield
    ip("link", "set", "router", "down", inside=scene.home.switch)
    yield
    ip("link", "set", "router", "up", inside=scene.home.switch)


@Fault("node_offline", "risk", "drain", delay=30, timeout=120)
def only_the_worker_loses_the_internet(scene: Scene) -> Steps:
    scene.start_public(at_knot(scene.internet, names=[NAME]))
    link_parents(scene)
    scene.visit_path("/")
    yield
    name = next(each["worker"] for each in scene.observer.status().report["homes"] if each.get("worker"))
    worker = next(node for node in scene.home.nodes if node.name == name)
    outgoing = 'oifname "eth0" ip daddr != { 10.77.0.0/24, 224.0.0.0/3 } th sport != { 80, 443 } drop'
    firewall(worker, outgoing, "udp dport 53 drop")
    yield
    firewall(worker)


@Fault("public_down", "outage", "outside", visitors=NO_ANSWER)
def the_router_forgets_its_port_forwards(scene: Scene) -> Steps:
    scene.home.router.forward(80, 443, hairpin=True)
    scene.start_public(at_knot(scene.internet, names=[NAME]))
    wait_works(scene, "public")
    yield
    scene.home.router.forward()
    yield
    scene.home.router.forward(80, 443, hairpin=True)


@Fault("public_down", "outage", "outside", visitors=NO_ANSWER, nodes=1, delay=6)
def the_router_forgets_its_port_forwards_while_all_is_off(scene: Scene) -> Steps:
    scene.home.router.forward(80, 443, hairpin=True)
    scene.start_public(at_knot(scene.internet, names=[NAME]))
    wait_works(scene, "public")
    yield
    scene.victim.kill()
    scene.home.router.forward()
    scene.boot(scene.victim)
    yield
    scene.home.router.forward(80, 443, hairpin=True)


@Fault("public_down", "outage", "outside", visitors=502)
def the_tunnel_leads_to_a_wrong_port(scene: Scene) -> Steps:
    scene.start()
    yield from misroute_tunnel(scene)


@Fault("public_down", "outage", "outside", visitors=502)
def the_tunnel_of_a_named_site_leads_to_a_wrong_port(scene: Scene) -> Steps:
    scene.start()
    scene.publish({"index.html": "home"}, "--site", tunnels.SITE)
    yield from misroute_tunnel(scene)


def misroute_tunnel(scene: Scene) -> Steps:
    cloudflare = add_tunnel(scene)
    yield
    cloudflare.configure(service="http://localhost:7399")
    yield
    cloudflare.configure()


@Fault("public_down", "outage", "outside", visitors=NO_ANSWER, delay=15)
def the_name_of_a_new_tunnel_has_no_record(scene: Scene) -> Steps:
    scene.start()
    cloudflare = tunnels.Cloudflare(scene.internet)
    scene.enter_context(tunnels.systemd(scene.home))
    yield
    for kind in ("A", "AAAA"):
        scene.internet.dns.set(tunnels.SITE, kind)
    tunnels.add_cloudflare(scene.home)
    scene.visit_url(f"http://{tunnels.SITE}/")
    yield
    scene.internet.dns.set(tunnels.SITE, "A", cloudflare.host.address)
    scene.internet.dns.flush_cache()


@Fault("tunnel_degraded", "risk", "tunnels")
def one_pi_loses_the_tunnel(scene: Scene) -> Steps:
    scene.start()
    cloudflare = add_tunnel(scene)
    yield
    firewall(scene.victim, f"ip daddr {cloudflare.host.address} drop")
    yield
    firewall(scene.victim)


@Fault("dns_name", "outage", "dns", delay=30)
def a_new_name_has_the_old_hosters_addresses(scene: Scene) -> Steps:
    scene.start_public(at_knot(scene.internet, names=[NAME]))
    yield
    scene.internet.dns.set(BLOG, "A", "192.0.2.1", "192.0.2.2")
    scene.configure("dns.names", f'["{NAME}", "{BLOG}"]')
    yield
    scene.internet.dns.set(BLOG, "A")


@Fault("public_address", "risk", "outside")
def stun_is_blocked(scene: Scene) -> Steps:
    scene.start_public(at_knot(scene.internet))
    yield
    scene.internet.cut(scene.stun)
    yield
    scene.internet.restore()


@Fault("home_gone", "risk", "homes")
def a_linked_home_loses_power(scene: Scene) -> Steps:
    scene.internet.start_stun()
    scene.start()
    parents = link_parents(scene)
    yield
    parents.nodes[0].kill()
    yield
    parents.start()


@Fault("certificate", "risk", "certificates")
def the_issuers_url_is_wrong(scene: Scene) -> Steps:
    scene.internet.start_pebble()
    scene.start_public(at_knot(scene.internet), https={"issuer": f"{Pebble.directory}-typo"})
    yield
    scene.configure("https.names", NAME)
    yield
    scene.configure("https.issuer", Pebble.directory)


def wait_works(scene: Scene, kind: str) -> None:
    def states() -> set[str]:
        return {each["state"] for each in scene.observer.status().report["addresses"] if each["kind"] == kind}

    scene.wait_equal(states, {"works"}, f"the {kind} addresses", 120)
