"""A registry of container images on a rack's switch: Debian's docker-registry behind a front like Docker Hub's."""

import functools
import hashlib
import io
import json
import os
import shutil
import subprocess
import tarfile
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Literal

import pytest
from harness.certificates import make_certificate
from lab import Lab
from machine import Machine
from namespace import within
from node import PROJECT
from registry_front import BACKEND, NAMES, Front

ADDRESS = "10.77.0.210"
HOST = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
OCI = "application/vnd.oci.image."
Document = dict[str, Any]


@functools.cache
def built(image: str, processor: str = HOST) -> Path:
    """The OCI layout of one of `images`, built if needed. Skips the test if that needs the missing micromamba."""
    done = subprocess.run([f"{PROJECT}/Tests/System/images", image], capture_output=True, text=True, check=False,
                          env=os.environ | {"ARCH": processor})
    if done.returncode == 3:
        pytest.skip(done.stderr.strip())
    assert done.returncode == 0, done.stderr
    return Path(PROJECT, ".build/system/images", processor, image)


def run(*command: str | Path) -> None:
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=300)
    assert done.returncode == 0, done.stderr


class Layout:
    """A variant of a built image, whose files are symbolic links to the original's. umoci replaces files by rename."""

    def __init__(self, original: Path, path: Path, version: str, config: Sequence[str]) -> None:
        self.path = shutil.copytree(original, path, copy_function=os.symlink)
        # Without a time in the history, the same arguments give the same digest.
        target = (f"--image={path}:latest", "--history.created=2026-01-01T00:00:00Z")
        if version:
            text = f"{version}\n".encode()
            entry = tarfile.TarInfo("version")
            entry.size = len(text)
            with tarfile.open(path / "layer.tar", "w") as layer:
                layer.addfile(entry, io.BytesIO(text))
            run("umoci", "raw", "add-layer", *target, path / "layer.tar")
        if config:
            run("umoci", "config", *target, *config)
        self.manifest = self.read(json.loads((path / "index.json").read_bytes())["manifests"][0])
        self.config = self.read(self.manifest["config"])

    def blob(self, descriptor: Document) -> Path:
        return self.path / "blobs" / descriptor["digest"].replace(":", "/")

    def read(self, descriptor: Document) -> Document:
        return json.loads(self.blob(descriptor).read_bytes())

    def add(self, media_type: str, document: Document) -> Document:
        """Stores a blob, and returns its descriptor."""
        data = json.dumps(document).encode()
        digest = f"sha256:{hashlib.sha256(data).hexdigest()}"
        descriptor = {"mediaType": media_type, "digest": digest, "size": len(data)}
        if not self.blob(descriptor).exists():
            self.blob(descriptor).write_bytes(data)
        return descriptor

    def add_manifest(self, config: Document, layers: list[Document]) -> Document:
        kind = OCI + "manifest.v1+json"
        stored = self.add(OCI + "config.v1+json", config)
        descriptor = self.add(kind, {"schemaVersion": 2, "mediaType": kind, "config": stored, "layers": layers})
        return descriptor | {"platform": {key: config[key] for key in ("architecture", "os")}}

    def add_platform(self, architecture: str | None) -> Document:
        """A manifest that claims this architecture. Its programs are still the host's."""
        config = self.config | ({"architecture": architecture} if architecture else {})
        return self.add_manifest(config, self.manifest["layers"])

    def add_original(self, original: Path) -> Document:
        """The manifest of another built image, such as the same one for another processor."""
        other = Layout(original, self.path / original.parent.name, "", ())
        for layer in other.manifest["layers"]:
            if not self.blob(layer).exists():
                self.blob(layer).symlink_to(other.blob(layer).resolve())
        return self.add_manifest(other.config, other.manifest["layers"])

    def add_attestation(self, subject: Document) -> Document:
        statement = self.add("application/vnd.in-toto+json", {"_type": "https://in-toto.io/Statement/v0.1"})
        rootfs = {"type": "layers", "diff_ids": [statement["digest"]]}
        descriptor = self.add_manifest({"architecture": "unknown", "os": "unknown", "rootfs": rootfs}, [statement])
        notes = {"vnd.docker.reference.type": "attestation-manifest", "vnd.docker.reference.digest": subject["digest"]}
        return descriptor | {"annotations": notes}


class Registry(Front):
    """docker.io and ghcr.io for a rack, in a namespace of their own. Use it in a `with` statement, once for a rack."""

    def __init__(self, rack: Lab, processors: Sequence[str] = (HOST,)) -> None:
        self.rack, self.processors = rack, processors
        self.folder = Path(rack.directory, "registry")
        self.folder.mkdir()
        rack._cable(f"{rack.prefix}-registry", "registry", int(ADDRESS.rpartition(".")[2]))
        make_certificate(str(self.folder), "authority.test")
        run("openssl", "req", *"-x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=front".split(),
            "-CA", self.folder / "cert.pem", "-CAkey", self.folder / "key.pem",
            "-addext", "basicConstraints=critical,CA:FALSE", "-addext", "subjectAltName=DNS:" + ",DNS:".join(NAMES),
            "-out", self.folder / "front.pem", "-keyout", self.folder / "front.key")
        super().__init__(f"{rack.prefix}-registry", self.folder / "front.pem", self.folder / "front.key")

    def __enter__(self) -> "Registry":
        settings = {"version": "0.1", "http": {"addr": BACKEND},
                    "storage": {"filesystem": {"rootdirectory": str(self.folder)}}}
        (self.folder / "config.yml").write_text(json.dumps(settings))
        command = ["ip", "netns", "exec", self.namespace, "docker-registry", "serve", f"{self.folder}/config.yml"]
        with open(self.folder / "log", "wb") as log:
            self.backend = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.rack.wait_until(lambda: within(self.namespace, self.has_backend), "docker-registry answers")
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def stop(self) -> None:
        """Breaks off all downloads, and refuses connections from now on."""
        super().stop()
        self.backend.kill()
        self.backend.wait()

    def additions(self) -> dict[str, str]:
        """What a system needs appended to its files, to resolve the registries' names to the front and to trust it."""
        authority = (self.folder / "cert.pem").read_text()
        return {"/etc/hosts": f"{ADDRESS} {' '.join(NAMES)}\n",
                "/usr/local/share/ca-certificates/registry.crt": authority,
                "/etc/ssl/certs/ca-certificates.crt": authority}

    def trust(self, machine: Machine) -> None:
        """Makes these additions on a booted machine."""
        for path, text in self.additions().items():
            with open(machine.path(path), "a", encoding="ascii") as file:
                file.write(text)

    def push(self, image: str, reference: str, *, version: str = "", config: Sequence[str] = (),
             architecture: str | None = None, login: str | None = None, index: bool = True) -> str:
        """Publishes a built image under a full reference, such as docker.io/library/node:22. Returns the tag's digest.

        `version` goes into /version, in another layer. `config` has arguments for `umoci config`. `login`, as
        user:token, makes the repository private. An index lists s390x, each processor, and an attestation.
        """
        repository, _, tag = reference.partition(":")
        with tempfile.TemporaryDirectory(dir=self.folder) as folder:
            layout = Layout(built(image, self.processors[0]), Path(folder, "layout"), version, config)
            top = layout.add_platform(architecture)
            manifests = [top]
            if index:
                others = [layout.add_original(built(image, processor)) for processor in self.processors[1:]]
                manifests = [layout.add_platform("s390x"), top, *others, layout.add_attestation(top)]
                kind = OCI + "index.v1+json"
                top = layout.add(kind, {"schemaVersion": 2, "mediaType": kind, "manifests": manifests})
            self.logins[repository] = login
            self._store(layout, repository, tag or "latest", top, manifests)
        return top["digest"]

    def save(self, image: str, path: str | Path, format: Literal["docker", "oci"]) -> None:
        """Writes a built image as `docker save` does, or as an OCI archive. Its name in there is IMAGE:latest."""
        # skopeo resolves symbolic links, which would turn a `Machine.path` into a path of the host.
        archive = self.folder / "archive.tar"
        run("ip", "netns", "exec", self.namespace, "skopeo", "copy", "--quiet", f"oci:{built(image)}:latest",
            f"{format}-archive:{archive}:{image}:latest")
        shutil.move(archive, path)

    def _store(self, layout: Layout, repository: str, tag: str, top: Document, manifests: list[Document]) -> None:
        """Writes into docker-registry's storage, where an upload would copy and hash every layer."""
        storage = self.folder / "docker/registry/v2"

        def link(place: str, descriptor: Document) -> None:
            digest = descriptor["digest"].removeprefix("sha256:")
            data = storage / "blobs/sha256" / digest[:2] / digest / "data"
            if not data.exists():
                data.parent.mkdir(parents=True)
                shutil.copy(layout.blob(descriptor), data, follow_symlinks=False)
            folder = storage / "repositories" / repository / place.format(digest)
            folder.mkdir(parents=True, exist_ok=True)
            (folder / "new").write_text(descriptor["digest"])
            (folder / "new").replace(folder / "link")

        for manifest in map(layout.read, manifests):
            for blob in (manifest["config"], *manifest["layers"]):
                link("_layers/sha256/{}", blob)
        for manifest in (*manifests, top):
            link("_manifests/revisions/sha256/{}", manifest)
        link(f"_manifests/tags/{tag}/current", top)
