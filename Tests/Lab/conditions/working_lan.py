"""Unusual networks, sites and apps."""

from conditions.rows import Working
from conditions.scene import BLOG, Scene
from harness.cluster_settings import protection
from harness.programs import SETTINGS, Program
from lab import FLOATING, new_key
from namespace import firewall


@Working(nodes=2)
def a_second_cluster_is_on_the_lan(scene: Scene) -> None:
    scene.start()
    other = scene.home.add_node({"cluster": {"key": new_key()}, "floating": {"addresses": ["10.77.0.251"]}})
    other.start()
    scene.home.wait_until(lambda: scene.home.is_served_through(other, "10.77.0.251"), "the other cluster serves")


@Working(nodes=2)
def the_lan_has_no_internet(scene: Scene) -> None:
    scene.internet.cut(scene.home)
    scene.start()


@Working(nodes=2)
def a_drained_pi_is_switched_off(scene: Scene) -> None:
    scene.start()
    scene.home.bramble("drain", scene.victim.name)
    scene.victim.stop()


@Working(nodes=2)
def there_is_no_floating_address(scene: Scene) -> None:
    scene.start(floating={"addresses": []})
    scene.visit = lambda: scene.home.http(address=scene.victim.address).status


@Working(nodes=2)
def another_port_a_virtual_mac_and_no_https(scene: Scene) -> None:
    http = {"port": 8080, "show_status_to": "nobody"}
    scene.start(http=http, https={"enabled": False}, floating={"virtual_mac": True})
    scene.visit = lambda: scene.home.http(port=8080).status


@Working(401, nodes=2)
def the_whole_site_is_private(scene: Scene) -> None:
    scene.start(protection("/"))


@Working(nodes=2)
def the_sites_have_no_index(scene: Scene) -> None:
    scene.start()
    scene.publish({"files/a b.txt": "one"})
    scene.publish({"feed.xml": "two"}, "--site", BLOG)
    scene.visit_path("/feed.xml", BLOG)


@Working(301, nodes=2)
def every_page_redirects_elsewhere(scene: Scene) -> None:
    scene.start()
    scene.publish({"index.html": "moved", "_redirects": "/* https://elsewhere.example.net/:splat 301!\n"})


@Working(nodes=2)
def http_redirects_to_a_certificate_for_one_name(scene: Scene) -> None:
    certificate, key = scene.internet.certificate(BLOG)
    scene.internet.dns.set(BLOG, "A", scene.home.public_address)
    scene.start(https={"certificate": certificate, "key": key, "redirect": True, "strict": True})
    scene.visit_url(f"https://{BLOG}/")


@Working(nodes=2)
def an_app_runs_on_one_node_only(scene: Scene) -> None:
    scene.callback(Program(scene.victim).kill)
    scene.start(SETTINGS)
    scene.visit_path("/guestbook/")


@Working(nodes=2)
def an_app_has_the_whole_site(scene: Scene) -> None:
    scene.callback(Program(scene.victim).kill)
    scene.start(SETTINGS.replace('"/guestbook"', '"/"'))


@Working(nodes=2, advice="awaiting_admission")
def a_blank_pi_waits_to_be_admitted(scene: Scene) -> None:
    scene.start()
    blank = scene.home.add_node({"cluster": {"key": None}, "floating": {"addresses": ["10.77.0.251"]}})
    blank.start()


@Working(nodes=2)
def the_server_listens_at_the_floating_address_only(scene: Scene) -> None:
    scene.start(http={"addresses": [FLOATING]})


@Working(nodes=2)
def the_floating_address_is_ipv6_only(scene: Scene) -> None:
    scene.start(floating={"addresses": ["fd77::250"]})
    scene.visit = lambda: scene.home.http(address="fd77::250").status


@Working(nodes=2)
def a_firewall_keeps_the_https_port_closed(scene: Scene) -> None:
    for node in scene.home.nodes:
        firewall(node, 'iifname "eth0" tcp dport 443 drop')
    scene.start()


@Working(nodes=2)
def a_firewall_lets_visitors_in_at_the_floating_address_only(scene: Scene) -> None:
    for node in scene.home.nodes:
        firewall(node, f'iifname "eth0" ip daddr {node.address} tcp dport {{ 80, 443 }} drop')
    scene.start()


@Working(401, nodes=2)
def a_private_app_has_its_own_host(scene: Scene) -> None:
    scene.callback(Program(scene.victim).kill)
    scene.start(f'[[app]]\nname = "blog"\nnames = ["{BLOG}"]\nport = 8000\n{protection("/")}')
    scene.visit_path("/", BLOG)


@Working(nodes=2)
def an_apps_home_page_takes_twelve_seconds(scene: Scene) -> None:
    scene.callback(Program(scene.victim).kill)
    scene.start(SETTINGS.replace('"/guestbook"', '"/slow"'))
    scene.visit_path("/slow/about")
