"""TLS sessions resume on any node, and a processor without AES instructions gets ChaCha20."""

import socket
import ssl
import time

import pytest
from harness.downloads import large_file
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
            with context.wrap_socket(wire, session=session) as secure:
                secure.sendall(b"GET / HTTP/1.1\r\nHost: a\r\n\r\n")
                assert secure.recv(12) == b"HTTP/1.1 200"
                return secure.session, secure.session_reused, secure.cipher()[0]
    except OSError:
        return None


@pytest.mark.short
def test_a_session_resumes_on_the_other_nodes_even_after_its_own_is_gone(formed):
    lab, leader = formed
    contexts = [client(version) for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3)]
    firsts = [
        lab.wait_until(lambda context=context: visit(lab, context, leader), "HTTPS works") for context in contexts
    ]
    assert not any(is_resumed for _, is_resumed, _ in firsts)

    def resumes_everywhere():
        visits = [
            visit(lab, context, node, session)
            for context, (session, _, _) in zip(contexts, firsts, strict=True)
            for node in lab.backups(leader)
        ]
        return all(found and found[1] for found in visits)

    lab.wait_until(resumes_everywhere, "the others know the key")
    leader.kill()
    assert resumes_everywhere()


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
