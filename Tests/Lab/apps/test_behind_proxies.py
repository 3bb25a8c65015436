"""What apps learn behind a proxy, and what Django makes of a health check."""

import contextlib
import json
import sys

import pytest
from dhcp import Dnsmasq
from harness.commands import process
from harness.issuer import ADDRESS as CLIENT
from harness.leases import unconfigured, wait_leased
from harness.programs import ask, running, well
from lab import Lab
from node import toml

DJANGO = """
import sys
from django.conf import settings
from django.core.management import execute_from_command_line
from django.http import HttpResponse
from django.urls import path
settings.configure(ALLOWED_HOSTS=[sys.argv[2]], ROOT_URLCONF=__name__, SECRET_KEY="x",
                   MIDDLEWARE=["django.middleware.common.CommonMiddleware"])
urlpatterns = [path("<path:rest>", lambda request, rest: HttpResponse(request.get_host()))]
execute_from_command_line(["", "runserver", "--noreload", sys.argv[1]])
"""
TLS_PROXY = {"X-Forwarded-For": "203.0.113.7", "X-Forwarded-Proto": "https", "X-Forwarded-Host": "shop.example.org"}
PLAIN = {"X-Forwarded-Prefix": "/outer", "CF-Connecting-IP": "203.0.113.7", "X-Forwarded-Server": "edge"}
PLAIN |= {"True-Client-IP": "203.0.113.7"}
IDENTITY = {"X-Forwarded-User": "ann", "X-Forwarded-Email": "ann@example.org", "Remote-User": "ann"}
IDENTITY |= {"X-Auth-Request-Groups": "admins", "X-Forwarded-Preferred-Username": "ann", "X-WEBAUTH-USER": "ann"}
IDENTITY |= {"Tailscale-User": "ann", "Tailscale-Login": "ann", "X-Pomerium-Authenticated-User-Email": "ann"}
IDENTITY |= {"X-Token-User-Name": "ann", "X-Token-Subject": "ann", "X-Goog-Authenticated-User-Email": "ann"}
IDENTITY |= {"X-Amzn-Oidc-Identity": "ann", "X-MS-CLIENT-PRINCIPAL": "ann", "X-MS-CLIENT-PRINCIPAL-NAME": "ann"}
GENERIC = {"X-User": "ann", "X-Email": "ann@example.org", "X-Groups": "admins"}
GENERIC |= {"X-Auth-User": "ann", "X-Auth-Username": "ann"}
UNDERSCORED = {"X_User": "root"}
API_CREDENTIALS = {"X-User-Id": "7", "X-User-Email": "ann@example.org", "X-Auth-Token": "abc"}


def seen(lab, headers):
    return dict(ask(lab, headers=headers)["headers"])


@pytest.mark.short
def test_every_forwarded_element_has_the_visitors_scheme_and_host():
    """Rack 3 reads the last element, and Spring the first."""
    with Lab(1, {"http": {"trusted_proxies": [CLIENT]}}) as lab, running(lab):
        about = 'host="shop.example.org";proto=https'
        assert seen(lab, TLS_PROXY)["forwarded"] == f"for=203.0.113.7;{about}, for={CLIENT};{about}"
        for scheme in ("http, https", "wss", "HTTPS"):
            assert seen(lab, TLS_PROXY | {"X-Forwarded-Proto": scheme})["x-forwarded-proto"] == "https"
        # Two proxies that append; and one, behind what the visitor has forged.
        for chain, scheme in ((f"203.0.113.7, {CLIENT}", "https"), ("203.0.113.7", "http")):
            got = seen(lab, {"X-Forwarded-For": chain, "X-Forwarded-Proto": "https, http"})
            assert got["x-forwarded-proto"] == scheme
        appended = {"X-Forwarded-Host": "forged.example, shop.example.org", "X-Forwarded-Port": "1, 8443"}
        got = seen(lab, TLS_PROXY | appended)
        assert (got["x-forwarded-host"], got["x-forwarded-port"]) == ("shop.example.org", "8443")
        assert "forged" not in json.dumps(got)
        mixed = seen(lab, {"X-Forwarded-For": "203.0.113.7", "Forwarded": "proto=https"})
        assert mixed["x-forwarded-proto"] == "https" and mixed["forwarded"].count("proto=https") == 2
        standard = seen(lab, {"Forwarded": 'for=203.0.113.7;proto=https;host="shop.example.org:8443"'})
        assert standard["forwarded"].endswith(f'for={CLIENT};host="shop.example.org:8443";proto=https')
        assert (standard["x-forwarded-host"], standard["x-forwarded-port"]) == ("shop.example.org:8443", "8443")


@pytest.mark.parametrize(
    ("setting", "passing"), [("status_names", {}), ("trusted_proxies", PLAIN), ("sign_in_proxies", PLAIN | IDENTITY)]
)
def test_headers_pass_only_from_proxies_that_may_set_them(setting, passing):
    with Lab(1, {"http": {setting: [] if setting == "status_names" else [CLIENT]}}) as lab, running(lab):
        got = seen(
            lab,
            TLS_PROXY | PLAIN | IDENTITY | {"X_Forwarded_User": "root", "Remote_User": "root", "X-Client-IP": "root"},
        )
        assert {name: got[name.lower()] for name in PLAIN | IDENTITY if name.lower() in got} == passing
        assert "root" not in json.dumps(got)


@pytest.mark.parametrize(
    ("http", "passing"),
    [
        ({"trusted_proxies": []}, GENERIC | UNDERSCORED),
        ({"sign_in_proxies": ["10.77.0.201"]}, {}),
        ({"sign_in_proxies": ["10.77.0.201"], "trusted_proxies": [CLIENT]}, {}),
        ({"sign_in_proxies": [CLIENT]}, GENERIC),
    ],
)
def test_generic_identity_headers_are_reserved_once_there_is_a_sign_in_proxy(http, passing):
    with Lab(1, {"http": http}) as lab, running(lab):
        sent = GENERIC | UNDERSCORED | API_CREDENTIALS
        got = seen(lab, sent)
        assert {name: got[name.lower()] for name in sent if name.lower() in got} == passing | API_CREDENTIALS


def test_django_accepts_the_health_check(single):
    node = single.nodes[0]
    apps = [("names", '["shop.example.org"]', "shop.example.org"), ("path", '"/blog"', "bramble.local")]
    apps += [("routes", '["wiki.example.org/w"]', "wiki.example.org")]
    with contextlib.ExitStack() as stack:
        settings = ""
        for number, (key, value, host) in enumerate(apps):
            stack.enter_context(process(node, sys.executable, "-c", DJANGO, str(8000 + number), host))
            settings += f'[[app]]\nname = "a{number}"\n{key} = {value}\nport = {8000 + number}\ncheck = "/up"\n'
        node.write_configuration(toml(node.configuration) + settings)
        node.start(write=False)
        single.wait_until(lambda: well(node) == 1, "the first is healthy")
        for path, (_, _, host) in zip(("/x", "/blog/x", "/w/x"), apps, strict=True):
            single.wait_until(lambda p=path, h=host: single.http(p, headers={"Host": h}).body == h.encode(), host)
        assert node.run_command("check", "--config", node.config_path).stdout.count("it answers at port") == 3


BLOG = '[[app]]\nname = "blog"\npath = "/blog"\nport = 8000\ncheck = "/up"\n'


def test_django_that_allows_only_the_leased_address_is_healthy():
    with unconfigured(1) as lab, Dnsmasq(lab):
        node = lab.nodes[0]
        node.write_configuration(toml(node.configuration) + BLOG)
        node.start(write=False)
        address = wait_leased(lab)
        with process(node, sys.executable, "-c", DJANGO, "8000", address):
            lab.wait_until(lambda: lab.http("/blog/x", address=address).body == address.encode(), "it gets requests")
            assert "it answers at port" in node.run_command("check", "--config", node.config_path).stdout


def test_status_points_to_check_host_for_a_name_that_only_the_app_knows(single):
    node = single.nodes[0]
    with process(node, sys.executable, "-c", DJANGO, "8000", "public.example.org"):
        node.write_configuration(toml(node.configuration) + BLOG)
        node.start(write=False)
        single.wait_until(lambda: "set check_host" in " ".join(node.status().report["warnings"]), "it says what to do")
        assert node.stop() == 0
        node.write_configuration(toml(node.configuration) + BLOG + 'check_host = "public.example.org"\n')
        node.start(write=False)
        single.wait_until(lambda: well(node) == 1, "it is healthy")


@pytest.mark.parametrize("host", ["bramble.local", "localhost"])
def test_django_accepts_the_check_of_a_service(host):
    with Lab(1) as lab:
        node = lab.nodes[0]
        with process(node, sys.executable, "-c", DJANGO, "0.0.0.0:8000", host):
            node.write_configuration(toml(node.configuration) + '[[service]]\nport = 8000\ncheck = "http://:8000/up"\n')
            node.start(write=False)
            lab.wait_until(lambda: any(s["nodes"] for s in node.status().report.get("services") or []), "it passes")
            assert "port 8000: on this node" in node.run_command("check", "--config", node.config_path).stdout
