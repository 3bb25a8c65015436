"""The owner's certificate and the cards' SSH keys belong to the cluster."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

from harness.commands import as_member, ask, on_node
from harness.own_certificate import NAME, new_certificate, serves, wait_served, wait_source
from harness.pairing import KEYLESS, close, one_cluster, pairing
from lab import Lab
from node import PROJECT, Node

sys.path.append(f"{PROJECT}/Tests/Manual")

from blocks import block  # noqa: E402

SUDO = 'sudo() { "$@"; }\n'


def give_files(node: Node, folder: str) -> None:
    """Copies a certificate to a node, and names it in its bramble.toml."""
    shutil.copytree(folder, node.directory, dirs_exist_ok=True)
    node.configuration["https"] = {"certificate": f"{node.directory}/cert.pem", "key": f"{node.directory}/key.pem"}
    node.write_configuration()


def test_one_nodes_certificate_reaches_all_and_an_old_card_brings_none_back(lab):
    first, second, third = lab.nodes
    old, new = new_certificate(lab, "old"), new_certificate(lab, "new")
    give_files(first, old)
    lab.start()
    wait_served(lab, old)
    wait_source(lab, "files")

    first.stop()
    give_files(first, new)
    first.start()
    wait_served(lab, new)

    third.stop()
    shutil.rmtree(third.data_path)
    give_files(third, old)
    for _ in range(2):
        third.start()
        wait_served(lab, new)
        lab.stays_true(lambda: serves(second, new) and serves(third, new), "the old one stays away", seconds=1)
        third.stop()
    third.start()

    lab.wait_formed()
    del first.configuration["https"]
    first.write_configuration()
    first.reload()
    wait_source(lab, "cluster")


def test_a_command_sets_the_certificate_and_another_takes_it_back(lab):
    first, second, _ = lab.nodes
    own, other = new_certificate(lab, "own"), new_certificate(lab, "other")
    lab.start()
    lab.wait_formed()
    refused = ask(first, "certificate", "set", f"{own}/cert.pem", f"{other}/key.pem")
    assert refused.returncode == 1 and "don't belong together" in refused.stderr, refused
    refused = ask(first, "config", "set", "https.certificate", f"{own}/cert.pem")
    assert refused.returncode == 1 and "bramble certificate set" in refused.stderr, refused

    copy = "cp own/cert.pem fullchain.pem; cp own/key.pem .\n"
    done = on_node(lab, SUDO + copy + block("https.md", "certificate set"))
    assert done.returncode == 0 and all(serves(node, own) for node in lab.nodes), done
    assert NAME in ask(second, "certificate").stdout
    printed = done.stdout + second.log() + "".join(ask(second, "config", what).stdout for what in ("show", "history"))
    assert Path(own, "key.pem").read_text(encoding="ascii").splitlines()[2] not in printed
    assert os.stat(f"{second.data_path}/settings").st_mode & 0o077 == 0

    assert ask(second, "config", "unset", "https.certificate").returncode == 0
    wait_source(lab, "cluster")


def test_nodes_with_certificates_for_different_names_keep_them(lab):
    folders = {node: new_certificate(lab, f"of-{node.name}", f"{node.name}.example.org") for node in lab.nodes}
    for node, folder in folders.items():
        give_files(node, folder)
    lab.start()
    lab.wait_formed()
    lab.stays_true(
        lambda: all(serves(node, folder, f"{node.name}.example.org") for node, folder in folders.items()),
        "each serves its own",
        seconds=2,
    )


def new_key(lab: Lab, name: str) -> str:
    """Writes NAME.pub into the lab's folder, and returns its line."""
    path = f"{lab.directory}/{name}"
    subprocess.run(["ssh-keygen", "-qt", "ed25519", "-N", "", "-C", f"{name}@laptop", "-f", path], check=True)
    return Path(path + ".pub").read_text(encoding="ascii")


def start_card(node: Node, *keys: str) -> None:
    """Starts a node as the image does, with these keys in its own file."""
    path = Path(node.directory, "authorized_keys")
    if keys:
        path.write_text("".join(keys), encoding="ascii")
    node.start(environment={"BRAMBLE_SSH_KEYS": str(path)})


def accepts(node: Node, *keys: str) -> bool:
    """Whether sshd would get exactly these keys on this card."""
    script = f"{PROJECT}/overlays/rootfs/usr/lib/bramble/list-ssh-keys"
    command = [script, f"{node.directory}/authorized_keys", f"{node.data_path}/ssh-keys"]
    lines = subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()
    return {line.split()[1] for line in lines} == {key.split()[1] for key in keys}


def test_ssh_keys_reach_all_cards_and_a_removed_one_stays_out(lab):
    first, blank, package = lab.nodes
    ann, bob, eve = (new_key(lab, name) for name in ("ann", "bob", "eve"))
    start_card(blank)
    package.start()
    lab.wait_formed(blank, package)
    assert not os.path.exists(f"{blank.data_path}/ssh-keys"), "that file starts sshd"
    start_card(first, ann, bob)
    lab.wait_until(lambda: accepts(blank, ann, bob), "the blank card has the keys")
    lab.wait_formed()
    assert ask(package, "ssh-key", "remove", "bob@laptop").returncode == 0
    assert accepts(first, ann) and accepts(blank, ann)

    # The card is flashed again, with the old keys.
    first.stop()
    shutil.rmtree(first.data_path)
    start_card(first, ann, bob)
    lab.wait_until(lambda: accepts(first, ann), "it takes the cluster's keys")
    assert accepts(blank, ann)

    # It is edited in a PC. The new key works before the daemon has started.
    first.stop()
    Path(first.directory, "authorized_keys").write_text(bob + eve, encoding="ascii")
    assert accepts(first, bob, eve)
    start_card(first)
    lab.wait_until(lambda: accepts(first, eve) and accepts(blank, eve), "eve replaces ann")
    assert not os.path.exists(f"{package.data_path}/ssh-keys")


def test_only_root_changes_the_ssh_keys(single):
    node = single.nodes[0]
    ann, _, _ = (new_key(single, name) for name in ("ann", "bob", "eve"))
    start_card(node, ann)
    single.wait_formed()
    done = on_node(single, SUDO + block("pis.md", "ssh-key add"))
    assert done.returncode == 0 and "bob@laptop" in done.stdout, done
    for arguments in (
        ("ssh-key", "add", f"{single.directory}/eve.pub"),
        ("ssh-key", "remove", "ann@laptop", "--force"),
        ("config", "undo"),
        ("pair", "open"),
        ("admit", "0123-4567-89ab-cdef-0123"),
    ):
        refused = as_member(node, *arguments)
        assert refused.returncode == 1 and "only root" in refused.stderr, refused
    (listed,) = json.loads(as_member(node, "ssh-key", "list", "--json").stdout)
    assert as_member(node, "config", "unset", f'files.ssh."{listed["fingerprint"]}"').returncode == 1
    document = Path(single.directory, "settings.toml")
    document.write_text(ask(node, "config", "show").stdout + '\n[files.ssh]\neve = "x"\n', encoding="utf-8")
    as_member(node, "config", "apply", str(document))
    assert as_member(node, "config", "set", "site.listings", "true").returncode == 0
    assert accepts(node, ann) and "files.ssh.eve" not in ask(node, "config", "history").stdout


def test_an_admitted_card_takes_the_clusters_ssh_keys():
    with Lab(3, KEYLESS) as lab:
        first, second, late = lab.nodes
        ann, eve = new_key(lab, "ann"), new_key(lab, "eve")
        start_card(first, ann)
        start_card(second)
        lab.wait_until(lambda: one_cluster(lab, first, second) and accepts(second, ann), "two are a cluster")
        close(lab, first, second)
        start_card(late, eve)
        (asking,) = lab.wait_until(lambda: pairing(first)["asking"], "it asks to join")
        assert ask(first, "admit", asking["fingerprint"]).returncode == 0
        lab.wait_until(lambda: accepts(late, ann), "it has the cluster's key alone")
        lab.stays_true(lambda: accepts(first, ann), "its own key gets nowhere", seconds=1)
