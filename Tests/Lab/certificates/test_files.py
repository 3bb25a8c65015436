"""Certificates and keys in the forms in which people get them."""

import json

import pytest
from harness.commands import shell

MAKE = """
new="openssl req -x509 -days 90 -nodes -newkey"
$new rsa:2048 -subj /CN=root -keyout root.key -out root.pem
$new rsa:2048 -subj /CN=middle -CA root.pem -CAkey root.key -keyout middle.key -out middle.pem
openssl ecparam -name prime256v1 -genkey -out key.pem
openssl req -x509 -days 90 -key key.pem -subj /CN=site -CA middle.pem -CAkey middle.key -out leaf.pem \
    -addext subjectAltName=DNS:www.example.org -addext basicConstraints=CA:false
cat leaf.pem middle.pem >chain.pem
for file in chain key; do
    { printf '\\xef\\xbb\\xbf'; sed 's/$/\\r/' $file.pem; } >$file.bom
    iconv -t UTF-16 $file.pem >$file.utf16
    tr '\\n' ' ' <$file.pem >$file.line
done
for part in leaf middle; do printf '\\xef\\xbb\\xbf%s' "$(cat $part.pem)"; done >joined
cat root.pem middle.pem leaf.pem leaf.pem >reversed
cat key.pem chain.pem >both
for part in leaf middle; do openssl x509 -in $part.pem -outform der; done >chain.der
openssl pkey -in key.pem -outform der -out key.der
for part in leaf middle; do openssl x509 -in $part.pem -outform der -out $part.der; done
cat leaf.pem middle.der >pem-der
cat leaf.der middle.pem >der-pem
cat key.der leaf.pem middle.der >mixed
openssl crl2pkcs7 -nocrl -certfile reversed -out chain.p7b
openssl pkcs12 -export -in chain.pem -nokeys -passout pass: -out keyless.pfx
openssl pkcs12 -export -in chain.pem -inkey key.pem -passout pass:secret -out locked.pfx
openssl pkcs12 -in locked.pfx -passin pass:secret -nodes -out bags.pem
openssl pkey -in key.pem -aes256 -passout pass:secret -out key.locked
openssl req -new -key key.pem -subj /CN=site -out request.csr
head -n -3 chain.pem >cut
"""
GOOD = [
    ("chain.bom", "key.bom"),
    ("chain.utf16", "key.utf16"),
    ("chain.line", "key.line"),
    ("joined", "key.pem"),
    ("reversed", "key.pem"),
    ("both", "both"),
    ("key.pem", "chain.pem"),
    ("chain.der", "key.der"),
    ("pem-der", "key.pem"),
    ("der-pem", "key.pem"),
    ("mixed", "mixed"),
    ("chain.p7b", "key.pem"),
    ("bags.pem", "bags.pem"),
]
BAD = [
    ("chain.pem", "root.key", "don't belong together"),
    ("chain.pem", "key.locked", "has a password"),
    ("locked.pfx", "locked.pfx", "PKCS #12"),
    ("locked.pfx", "key.pem", "add -legacy"),
    ("keyless.pfx", "key.pem", "PKCS #12"),
    ("request.csr", "key.pem", "certificate request"),
    ("cut", "key.pem", "cut off"),
]


def use(lab, chain, key):
    node = lab.nodes[0]
    node.configuration["https"] = {"certificate": f"{lab.directory}/{chain}", "key": f"{lab.directory}/{key}"}
    node.write_configuration()
    return node


@pytest.mark.short
def test_every_form_gives_a_chain_that_clients_accept(single):
    made = shell(single, MAKE)
    assert made.returncode == 0, made.stderr
    for chain, key in GOOD:
        node = use(single, chain, key)
        node.start()
        asking = f"curl -fsS --cacert root.pem --resolve www.example.org:443:{node.address} https://www.example.org/"
        single.wait_until(lambda asking=asking: shell(single, asking).returncode == 0, f"{chain} and {key} work")
        if chain == "reversed":
            shown = json.loads(node.run_command("certificate", "--json", "--config", node.config_path).stdout)
            assert (shown["source"], shown["names"], shown["issuer"]) == ("files", ["www.example.org"], "CN=middle")
        node.kill()
    for chain, key, cause in BAD:
        node = use(single, chain, key)
        checked = node.run_command("check", "--config", node.config_path)
        assert cause in " ".join(checked.stdout.split()), checked.stdout
