"""TLS sessions resume on any node, and a processor without AES instructions gets ChaCha20."""

import socket
import ssl
import time
from pathlib import Path

import pytest
from harness.certificates import make_certificate
from harness.cluster_settings import config
from harness.downloads import large_file
from harness.issuer import DIRECTORY, Issuer
from harness.public_names import NAME, start_one, wait_shown
from namespace import socket_in

# Hides the instructions for AES and GCM from BoringSSL on x86-64. It is a mask of CPUID's bits.
WITHOUT_AES = {"OPENSSL_ia32cap": "~0x200000200000000:0"}


def client(version):
    """It prefers AES, as a PC's browser does."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.minimum_version = context.maximum_version = version
    context.set_ciphers("ECDHE+AES128+AESGCM:ECDHE+CHACHA20")
    return context


def visit(lab, context, node, session=None):
    """The session, whether it was resumed, and the cipher; None while the node has no HTTPS."""
    try:
        with socket_in(lab.client, socket.AF_INET, socket.SOCK_STREAM) as wire:
            wire.settimeout(30)
            wire.connect((node.address, 443))
            with context.wrap_socket(wire, session=session, server_hostname=NAME) as secure:
                secure.sendall(b"GET / HTTP/1.1\r\nHost: a\r\n\r\n")
                assert secure.recv(12) == b"HTTP/1.1 200"
                return secure.session, secure.session_reused, secure.cipher()[0]
    except OSError:
        return None


def local_certificate(lab, node):
    """The one for the node's address."""
    with socket_in(lab.client, socket.AF_INET, socket.SOCK_STREAM) as wire:
        wire.settimeout(30)
        wire.connect((node.address, 443))
        with client(ssl.TLSVersion.TLSv1_3).wrap_socket(wire) as secure:
            return secure.getpeercert(binary_form=True)


def start_sessions(lab, node):
    """Returns a function that tells whether a session of TLS 1.2, and one of 1.3, resume on a node."""
    contexts = [client(version) for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3)]
    sessions = {each: lab.wait_until(lambda each=each: visit(lab, each, node), "HTTPS works")[0] for each in contexts}

    def resumes(other):
        visits = (visit(lab, context, other, session) for context, session in sessions.items())
        return [found and found[1] for found in visits]

    return resumes


@pytest.mark.short
def test_a_session_resumes_on_the_other_nodes_even_after_its_own_is_gone(formed):
    lab, leader = formed

    def shared_sessions():
        # A session from before the nodes agree on their CA ends with that.
        resumes = start_sessions(lab, leader)
        return all(resumes(node) == [True, True] for node in lab.backups(leader)) and resumes

    resumes = lab.wait_until(shared_sessions, "the others know the key")
    leader.kill()
    assert all(resumes(node) == [True, True] for node in lab.backups(leader))


def test_a_session_ends_when_its_name_gets_a_public_certificate(lab):
    issuer, (first, second, _) = Issuer(lab), lab.nodes
    issuer.lead(NAME, first.address)
    for node in lab.nodes:
        node.configuration["https"] = {"issuer": DIRECTORY}
        start_one(node, issuer)
    lab.wait_formed()
    lab.wait_until(lambda: start_sessions(lab, first)(second) == [True, True], "the nodes have the same CA and keys")
    resumes = start_sessions(lab, first)
    assert resumes(first) == [True, True]
    local = local_certificate(lab, first)
    config(first, "set", "https.names", f'["{NAME}"]')
    for node in (first, second):
        wait_shown(issuer, node, NAME)
        assert resumes(node) == [False, False]
    assert start_sessions(lab, first)(second) == [True, True]
    assert local_certificate(lab, first) == local


def test_a_session_ends_when_the_owners_certificate_is_replaced(single, tmp_path):
    node = single.nodes[0]
    node.configuration["https"] = {"certificate": f"{node.directory}/cert.pem", "key": f"{node.directory}/key.pem"}
    make_certificate(node.directory, NAME)
    node.start()
    resumes = start_sessions(single, node)
    assert resumes(node) == [True, True]
    make_certificate(node.directory, NAME)
    single.wait_until(lambda: resumes(node) == [False, False], "it shows the new certificate")

    resumes = start_sessions(single, node)
    assert resumes(node) == [True, True]
    make_certificate(str(tmp_path), "intermediate")
    with Path(node.directory, "cert.pem").open("a") as chain:
        chain.write((tmp_path / "cert.pem").read_text())
    single.wait_until(lambda: resumes(node) == [False, False], "it shows the longer chain")


@pytest.mark.short
def test_a_large_file_is_sent_whole_on_a_connection_that_closes_after_it(single):
    content = large_file(single.nodes, 16 << 20)
    single.start()
    single.wait_formed()
    context = client(ssl.TLSVersion.TLSv1_3)
    single.wait_until(lambda: visit(single, context, single.nodes[0]), "HTTPS works")
    with socket_in(single.client, socket.AF_INET, socket.SOCK_STREAM) as wire:
        wire.settimeout(30)
        wire.connect((single.nodes[0].address, 443))
        with context.wrap_socket(wire) as secure, secure.makefile("rb") as answer:
            secure.sendall(b"GET /large HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
            time.sleep(0.5)
            received = answer.read()
    assert len(received) > len(content) and received.endswith(content)


@pytest.mark.parametrize(("environment", "cipher"), [({}, "AES"), (WITHOUT_AES, "CHACHA20")], ids=["aes", "no aes"])
@pytest.mark.short
def test_the_cipher_suits_the_processor(single, environment, cipher):
    with open("/proc/cpuinfo", encoding="ascii") as file:
        if "pclmulqdq" not in file.read():
            pytest.skip("only an x86-64 processor's AES instructions can be hidden")
    node = single.nodes[0]
    node.start(environment=environment)
    single.wait_formed()
    for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
        assert cipher in single.wait_until(lambda v=version: visit(single, client(v), node), "HTTPS works")[2]
