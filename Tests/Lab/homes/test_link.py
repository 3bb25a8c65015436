"""The link between homes: proxies, takeovers, new addresses, and what it costs while idle."""

import shutil
import time

import pytest
from harness.links import connections, entries, sees, stored_files, wait_linked, wait_unlinked
from namespace import ip

NAME = "home.example.org"
NGINX = """daemon off; pid {place}/pid; error_log stderr; user root;
events {{}}
http {{
  access_log off; client_body_temp_path {place}/a; proxy_temp_path {place}/b; fastcgi_temp_path {place}/c;
  uwsgi_temp_path {place}/d; scgi_temp_path {place}/e;
  server {{
    listen 443 ssl; ssl_certificate {certificate}; ssl_certificate_key {key};
    location / {{
      proxy_pass http://{origin}; proxy_http_version 1.1; proxy_read_timeout 12s; proxy_set_header Host $host;
      proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection upgrade;
    }}
  }}
}}
"""


def wait_dialed_again(home, old):
    home.internet.wait_until(lambda: connections(home) not in ([], old), "there is a new connection", 120)


def test_the_link_survives_the_loss_of_each_worker_and_the_role_stays_with_the_new_one(internet):
    home, parents = internet.add_home("home", nodes=3), internet.add_home("parents", nodes=2, cgnat=True)
    internet.start()
    internet.link(home, parents)
    wait_linked(home, parents)
    for place in (home, parents):
        old = connections(parents)
        killed = place.kill_worker()
        wait_dialed_again(parents, old)
        # A rename only arrives over a link that works.
        name = f"without-{place.name}"
        home.bramble("home", "rename", name)
        internet.wait_until(lambda name=name: name in entries(parents.running[0]), "the change arrives", 120)
        worker, link = place.worker(), connections(parents)
        killed.start(write=False)
        place.wait_settled()
        internet.stays_true(lambda place=place, worker=worker: place.worker() is worker, "the worker stays", 3)
        assert connections(parents) == link


def test_a_worker_that_was_unplugged_does_not_leave_the_link_reported_as_down(internet):
    # The home dials, so the next worker links within the grace period, and the unplugged one has the latest write.
    home, parents = internet.add_home("home", nodes=3, cgnat=True), internet.add_home("parents", nodes=1)
    internet.start()
    internet.link(parents, home)
    wait_linked(home, parents)
    old = home.worker()
    home.pull(old)
    internet.wait_until(lambda: entries(old)["parents"].get("problem"), "the old worker reports the link as down", 120)
    others = [node for node in home.nodes if node is not old]
    internet.wait_until(lambda: any('"parents" is up' in node.log() for node in others), "another has the link", 120)
    if any('"parents" is down' in node.log() for node in others):
        pytest.skip("the machine is too busy: the next worker didn't link within the grace period")
    # Otherwise it may dial before it hears of its successor, and correct the record itself.
    ip("route", "add", "unreachable", parents.public_address, inside=old.namespace)
    home.replug(old)
    home.wait_settled()
    wait_linked(home, parents, timeout=60)
    # The new worker records this only when it corrects the record.
    text = 'The link to "parents" is up.'
    internet.wait_until(lambda: home.json("events", "--kind", "home")["events"][0]["text"] == text, "the event is last")


@pytest.mark.short
def test_every_node_relays_to_the_worker_past_private_pages_apps_and_redirects_and_without_a_site(internet):
    settings = {"https": {"redirect": True}, "http": {"drain_timeout": "300s"}}
    home = internet.add_home("home", nodes=2, configuration=settings)
    parents = internet.add_home("parents", cgnat=True)
    for node in home.nodes + parents.nodes:
        shutil.rmtree(node.site_path)
    home.start(sections='\n[[app]]\nname = "all"\nport = 9999\npath = "/"\n')
    parents.start()
    internet.wait_until(lambda: all(len(node.status().alive) == 2 for node in home.nodes), "the nodes meet")
    home.bramble("password", "ann", "--protect", "/", typed="a long password\n")
    code = home.json("home", "invite", "parents", "--address", f"http://{home.public_address}")["code"]
    relay = next(node for node in home.nodes if node is not home.worker())
    home.router.forward(80, to=relay.address)
    parents.bramble("home", "join", code, "--yes")
    wait_linked(home, parents)
    # The node would wait for the whole drain timeout if the link counted as a request.
    assert relay.stop(timeout=100) == 0
    home.router.forward(80, to=home.running[0].address)
    home.bramble("home", "rename", "flat")
    internet.wait_until(lambda: "flat" in entries(parents.nodes[0]), "the link is back", 120)


def test_an_idle_link_stays_open_through_nginx_costs_little_and_writes_nothing(internet):
    home, parents = internet.add_home("home"), internet.add_home("parents", cgnat=True)
    proxy = internet.add_host("proxy", NAME)
    certificate, key = internet.certificate(NAME)
    settings = NGINX.format(place=proxy.directory, certificate=certificate, key=key, origin=home.public_address)
    proxy.start("nginx", "-p", proxy.directory, "-c", proxy.write("nginx.conf", settings), port=443)
    internet.start()
    internet.link(home, parents, address=NAME)
    wait_linked(home, parents)

    def is_quiet():
        before = (stored_files(home), stored_files(parents))
        time.sleep(5)
        return before == (stored_files(home), stored_files(parents))

    internet.wait_until(is_quiet, "the first copy is complete", 120)
    link, files = connections(parents), (stored_files(home), stored_files(parents))
    start, sent = time.monotonic(), parents.line.bytes()
    internet.stays_true(lambda: connections(parents) == link, "the connection stays", 36)
    daily = (parents.line.bytes() - sent) * 86400 / (time.monotonic() - start)
    print(f"{daily / 1e6:.1f} MB a day")
    assert 0 < daily < 8e6
    assert (stored_files(home), stored_files(parents)) == files


def test_a_dead_line_is_reported_and_the_name_is_resolved_anew(internet):
    home, parents = internet.add_home("home"), internet.add_home("parents", cgnat=True)
    internet.dns.set(NAME, "A", home.public_address)
    internet.start()
    internet.link(home, parents, address=NAME)
    wait_linked(home, parents)
    since = entries(parents.nodes[0])["home"]["since"]
    address = internet.change_address(home)
    wait_unlinked(home, parents)
    internet.wait_until(lambda: NAME in entries(parents.nodes[0])["home"].get("problem", ""), "the reason is known")
    assert entries(parents.nodes[0])["home"]["since"] > since
    assert "unreachable" in parents.nodes[0].run("status").stdout
    internet.dns.set(NAME, "A", address)
    wait_linked(home, parents)


def test_homes_that_both_dial_keep_one_link_and_follow_new_addresses_without_dns(internet):
    home, parents = internet.add_home("home"), internet.add_home("parents")
    internet.start()
    internet.link(home, parents)
    parents.bramble("home", "address", "--address", parents.public_address)
    internet.wait_until(lambda: entries(home.nodes[0])["parents"]["addresses"], "the address arrives")
    for step, place in enumerate((home, parents)):
        old = set(connections(home) + connections(parents))
        internet.change_address(place)
        internet.wait_until(lambda old=old: set(connections(home) + connections(parents)) - old, "one dials", 120)
        home.bramble("home", "rename", f"home-{step}")
        internet.wait_until(lambda step=step: f"home-{step}" in entries(parents.nodes[0]), "the link is back", 120)
    internet.wait_until(lambda: len(connections(home) + connections(parents)) == 1, "there is one link")
    link = connections(home) + connections(parents)
    internet.stays_true(lambda: connections(home) + connections(parents) == link, "it stays", 10)


def test_a_home_notices_that_a_shared_name_leads_to_itself(internet):
    home, parents = internet.add_home("home"), internet.add_home("parents", hairpin=True)
    internet.dns.set(NAME, "A", home.public_address)
    internet.start()
    internet.link(home, parents, address=NAME)
    wait_linked(home, parents)
    internet.dns.set(NAME, "A", parents.public_address)
    internet.dns.flush_cache()
    parents.nodes[0].stop()
    parents.nodes[0].start(write=False)
    internet.wait_until(
        lambda: "leads back to this home" in entries(parents.nodes[0])["home"].get("problem", ""), "it notices"
    )
    assert not sees(parents, home)
    internet.dns.set(NAME, "A", parents.public_address, home.public_address)
    wait_linked(home, parents)


def test_a_home_behind_cgnat_is_reached_over_ipv6(internet):
    home, parents = internet.add_home("home", cgnat=True, ipv6=True), internet.add_home("parents", ipv6=True)
    internet.dns.set(NAME, "A", home.public_address)
    internet.dns.set(NAME, "AAAA", home.public_address6)
    internet.start()
    internet.link(home, parents, address=NAME)
    wait_linked(home, parents)
    assert connections(parents)[0].startswith("[")
