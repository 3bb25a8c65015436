"""The set-ups of add-a-home.md and homes.md, typed as printed, with leaders that die in the middle of the steps."""

import re
import sys

from harness import tunnels
from harness.cdn import start_cdn
from harness.chromium import Chromium
from homes.manual_reader import PATIENCE, Reader, has_carried, leader_dies, provider_at, site, wait_served
from node import PROJECT

sys.path.append(f"{PROJECT}/Tests/Manual")

from blocks import block  # noqa: E402

NAME = "www.example.org"
URL = f"https://{NAME}/"


def has_certificate(internet, home, name):
    """Whether browsers accept this home for a name, wherever the name points."""
    return internet.visitor.get(f"https://{name}/", "--resolve", f"{name}:443:{home.public_address}").status == 200


def blames_the_router(home):
    return any("your router forwards port" in str(node.status().report) for node in home.nodes if node.running)


def join_as_server(reader, code):
    """The lines after the installation. System/test_setups.py runs the whole block."""
    status, output = reader.join(block("homes.md", "floating.addresses").split("restart bramble &&\n")[1], code)
    assert status == 0, output


def test_a_pi_at_the_parents_serves_behind_the_same_tunnel(internet):
    edge = tunnels.Cloudflare(internet)
    home = internet.add_home("home", nodes=3, forward=())
    parents = internet.add_home("parents", cgnat=True, forward=())
    internet.start()
    home.publish(site("first", megabytes=3))
    me, mother = Reader(home), Reader(parents)
    with tunnels.systemd(home, parents):
        me.paste(block("add-a-home.md", "tunnel add cloudflare"), {"Paste the token": tunnels.token()})
        link_token = tunnels.token(tunnels.LINK_SECRET)
        me.paste(block("add-a-home.md", "tunnel add this-home"), {"Paste the token": link_token})
        code = me.invite(block("add-a-home.md", "home invite parents --address link.example.org"))

        parents.line.shape(delay=0.15, mbits=4)
        with leader_dies(home, has_carried(parents, 2000), "the join has begun"):
            status, output = mother.join(block("add-a-home.md", "sudo bramble home join -"), code)
        if status != 0:
            status, output = mother.join(block("add-a-home.md", "sudo bramble home join -"), code)
        assert status == 0, output
        parents.line.shape(delay=0.025, mbits=4)
        internet.wait_until(lambda: parents.public_address in edge.connectors(), "the Pi takes visitors", PATIENCE)
        assert parents.http().body == b"first"
        wait_served(internet, URL, "first", home, parents)
        tunnels.wait_connected(parents)
        for reader in (me, mother):
            output = reader.paste(block("add-a-home.md", "tunnel list"))
            assert "parents" in output and "connected" in output, output
        assert edge.downloads() == 4

        with leader_dies(home, has_carried(parents, 1_000_000), "a third of the release has crossed"):
            parents.publish(site("second", megabytes=3))
            wait_served(internet, URL, "second", home, parents)

        internet.cut(home)
        wait_served(internet, URL, "second", parents)
        parents.publish(site("third"))
        internet.change_address(home)
        internet.restore()
        wait_served(internet, URL, "third", home, parents)


def test_a_pi_stands_by_for_a_vps_and_route_53_switches(internet):
    internet.start_stun()
    pebble = internet.start_pebble()
    vps = internet.add_vps("vps", {"floating": {"addresses": None}})
    pi = internet.add_home("home", nodes=3, forward=(), upnp=True)
    vps.start()
    internet.start(pi)
    vps.wait_until(vps.nodes[0].status, "it runs")
    pi.publish(site("first"))
    on_vps, on_pi = Reader(vps), Reader(pi)
    with provider_at(internet, "route53", "route53.amazonaws.com") as provider:
        settings = block("homes.md", "YOUR-ACCESS-KEY-ID") + f'issuer = "{pebble.directory}"\n'
        settings = settings.replace("YOUR-ACCESS-KEY-ID", provider.credentials["access_key_id"])
        with leader_dies(pi, pebble.orders, "the Pi has ordered its certificate"):
            on_pi.add_settings(settings.replace("YOUR-SECRET-ACCESS-KEY", provider.credentials["secret_access_key"]))
        on_pi.paste("sudo bramble config set dns.fail_back 5s")
        code = on_pi.invite(block("homes.md", "home invite vps").replace("203.0.113.7", vps.public_address))
        internet.wait_until(lambda: has_certificate(internet, pi, NAME), "the Pi has a certificate", PATIENCE)

        join_as_server(on_vps, code)
        internet.wait_until(lambda: provider.records(NAME) == [vps.public_address], "the VPS has the name", PATIENCE)
        internet.dns.flush_cache()
        wait_served(internet, URL, "first", vps)
        internet.wait_until(lambda: "home" in pi.json("dns")["names"][0]["standby"], "the Pi is a standby", PATIENCE)
        assert "standby" in on_pi.paste(block("homes.md", "check --outside"))

        orders = pebble.orders()
        internet.cut_between(vps, pi)
        internet.stays_true(lambda: provider.records(NAME) == [vps.public_address], "the name stays", 40)
        internet.restore()

        def is_challenged():
            return "challenge" in str(provider.records(f"_bramble.{NAME}", "TXT"))

        internet.wait_until(lambda: not is_challenged(), "all is quiet")
        with leader_dies(pi, is_challenged, "the Pi has challenged the VPS"):
            internet.cut(vps)
            internet.wait_until(lambda: provider.records(NAME) == [pi.public_address], "the name moves", PATIENCE)
            internet.dns.flush_cache()
            # The router has no hairpin NAT, and no visitor has come yet.
            internet.stays_true(lambda: not blames_the_router(pi), "there is no false alarm", 60)
            wait_served(internet, URL, "first", pi)

            pi.publish(site("second"))
            internet.restore()
            internet.wait_until(lambda: provider.records(NAME) == [vps.public_address], "the name returns", PATIENCE)
        internet.dns.flush_cache()
        wait_served(internet, URL, "second", vps)
        assert pebble.orders() == orders


def test_a_cdn_falls_back_on_a_cloud_server_that_only_follows(internet):
    pebble = internet.start_pebble()
    home, cloud = internet.add_home("home", nodes=3), internet.add_vps("cloud")
    for place in (home, cloud):
        internet.dns.set(f"{place.name}.example.org", "A", place.public_address)
    internet.start()
    home.publish(site("first", megabytes=3))
    home.bramble("config", "set", "https.issuer", pebble.directory)
    me, on_cloud = Reader(home), Reader(cloud)

    code = me.invite(block("homes.md", "home invite cloud"))
    cloud.line.shape(delay=0.025, mbits=4)
    with leader_dies(home, has_carried(cloud, 1_000_000), "a third of the first copy has crossed"):
        join_as_server(on_cloud, code)
        wait_served(internet, "http://cloud.example.org/", "first", cloud)
    with leader_dies(home, pebble.orders, "a certificate is ordered"):
        me.paste(block("homes.md", "set https.names"))
        for place in (home, cloud):
            wait_served(internet, f"https://{place.name}.example.org/", "first", place)
    checked = internet.visitor.run("sh", "-ec", block("homes.md", "curl --fail --include"))
    assert re.findall(r"x-served-from: (\w+)", checked.stdout.lower()) == ["home", "cloud"], checked

    start_cdn(internet, NAME)
    home.publish(site("second"))
    wait_served(internet, URL, "second", home)
    wait_served(internet, "https://cloud.example.org/", "second", cloud)
    assert cloud.nodes[0].run("rollback").returncode == 1

    internet.cut(home)
    answer = internet.visitor.get(URL, timeout=60)
    assert (answer.headers["x-served-from"], answer.body) == ("cloud", b"second")
    cloud.nodes[0].kill()
    cloud.nodes[0].start(write=False)
    wait_served(internet, URL, "second", cloud)
    internet.restore()
    wait_served(internet, URL, "second", home)


def test_the_script_tells_visitors_which_home_answers(internet, tmp_path):
    home, parents = internet.add_home("home"), internet.add_home("parents")
    internet.start()
    page = block("homes.md", "served-from")
    home.publish({"index.html": page})
    internet.link(home, parents)
    wait_served(internet, f"http://{parents.public_address}/", page, parents)
    with Chromium(internet.visitor.namespace, str(tmp_path), {NAME: parents.public_address}) as browser:
        browser.open(f"http://{NAME}/")
        shown = internet.wait_until(lambda: browser.run("return document.body.innerText.trim()"), "there is a text")
    assert shown == "Served by the Pi at my parents' house"
