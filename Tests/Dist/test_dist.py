"""`make dist`: its files, their signatures, and what it refuses before the long build."""

import hashlib
import json
import lzma
import os
import re
import shutil
from pathlib import Path
from urllib.request import urlopen

import jsonschema
import pytest
from apt_client import Apt
from blocks import block
from checkout import Checkout


@pytest.fixture(scope="module")
def built(tmp_path_factory):
    """A commit without a tag, so that its version has a "~". Tests leave it unchanged."""
    checkout = Checkout(tmp_path_factory.mktemp("built"))
    checkout.output = checkout.run("make dist")
    checkout.version = checkout.run("image/version .").strip()
    assert "~" in checkout.version
    return checkout


def read_json(checkout: Checkout, name: str) -> dict:
    return json.loads((checkout.dist / name).read_text())


def apt_of(dist: Path, root: Path, architecture: str = "arm64") -> Apt:
    """An apt that has bramble.sources, with the address of this folder."""
    apt = Apt(root, architecture)
    apt.add("bramble.sources", re.sub("URIs: .*", f"URIs: {dist.as_uri()}/", (dist / "bramble.sources").read_text()))
    return apt


def test_the_manual_lists_all_files_and_github_renames_none(built):
    names = {path.name for path in built.dist.iterdir()}
    manual = (Path(__file__).parents[2] / "docs/internals/release.md").read_text()
    table = manual.split("| File |")[1].split("\n\n")[0]
    listed = {name for row in table.splitlines()[2:] for name in re.findall("`(.*?)`", row.split("|")[1])}
    assert names == {name.replace("VERSION", built.version.replace("~", "-")) for name in listed}
    assert all(re.fullmatch(r"[\w.-]+", name) for name in names)


def test_the_checksums_are_signed_and_cover_every_file(built, tmp_path):
    copy = shutil.copytree(built.dist, tmp_path / "downloads")
    commands = f"cd {copy}\n" + block("release.md", "sha256sum")
    checked = set(re.findall("(?m)^(.*): OK$", built.run(commands)))
    assert checked == {path.name for path in built.dist.iterdir()} - {"SHA256SUMS", "SHA256SUMS.asc"}
    (copy / "SHA256SUMS").write_text((copy / "SHA256SUMS").read_text().split("\n", 1)[1])
    status, output = built.try_to(commands)
    assert status != 0 and "BAD signature" in output


def test_the_feed_names_the_bundle_as_nodes_will_find_it(built):
    feed = read_json(built, "update.json")
    (entry,) = feed["bundles"]
    bundle = (built.dist / entry["url"]).read_bytes()
    assert (feed["version"], entry["compatible"]) == (built.version, "bramble-raspios-arm64")
    assert (entry["size"], entry["sha256"]) == (len(bundle), hashlib.sha256(bundle).hexdigest())
    assert sorted(feed["engines"]) == ["amd64", "arm64"]
    assert all((built.dist / name).is_file() for name in feed["engines"].values())
    built.run(f"rauc info --keyring .build/card/root/etc/rauc/keyring.pem .build/dist/{entry['url']}")


def test_imagers_list_describes_the_image(built):
    listed = read_json(built, "os_list.json")
    (entry,) = listed["os_list"]
    with urlopen(entry["url"]) as download, urlopen(entry["icon"]) as icon:
        packed = download.read()
        assert b"<svg" in icon.read()
    image = lzma.decompress(packed)
    assert (entry["image_download_size"], entry["extract_size"]) == (len(packed), len(image))
    assert entry["extract_sha256"] == hashlib.sha256(image).hexdigest()
    assert entry["name"] and entry["description"] and re.fullmatch(r"\d{4}-\d\d-\d\d", entry["release_date"])
    assert entry["init_format"] == "cloudinit"
    assert entry["devices"] == ["pi5-64bit", "pi4-64bit", "pi3-64bit"]
    assert [tag for device in listed["imager"]["devices"] for tag in device["tags"]] == entry["devices"]
    assert all(device["name"] and device["description"] for device in listed["imager"]["devices"])


def test_imagers_list_passes_its_schema(built):
    if not os.environ.get("IMAGER_SCHEMA"):
        pytest.skip("IMAGER_SCHEMA doesn't name rpi-imager's os-list-schema.json")
    schema = json.loads(Path(os.environ["IMAGER_SCHEMA"]).read_text())
    jsonschema.Draft7Validator(schema).validate(read_json(built, "os_list.json"))


def test_the_contents_are_the_installed_packages_and_the_swift_packages(built):
    assert (built.dist / "contents.txt").read_text().splitlines()[1:] == [
        "deb\tlibssl3t64\t3.5.1-1+b1\topenssl 3.5.1-1",
        "swift\tswift-nio\t2.9.0\thttps://git.example/nio",
    ]


@pytest.mark.parametrize("architecture", ["arm64", "amd64"])
def test_apt_gets_the_package_with_bramble_sources_alone(built, tmp_path, architecture):
    apt = Apt(tmp_path, architecture)
    apt.add("bramble.sources", (built.dist / "bramble.sources").read_text())
    assert apt.download("bramble") == (built.version, architecture)


@pytest.mark.parametrize(
    "change, complaint",
    [
        ("sed -i s/empty/other/ Packages", "Hash Sum mismatch"),
        ("sed -i 's/^Label: B/Label: b/' InRelease", "not signed"),
        ("for each in *.deb; do sed -i s/debian-binary/debian-BINARY/ $each; done", "Hash Sum mismatch"),
    ],
)
def test_apt_refuses_a_changed_repository(built, tmp_path, change, complaint):
    copy = shutil.copytree(built.dist, tmp_path / "copy")
    built.run(f"cd {copy}; {change}")
    with pytest.raises(AssertionError, match=complaint):
        apt_of(copy, tmp_path / "apt").download("bramble")


def test_apt_refuses_a_repository_of_another_key(built, tmp_path):
    copy = shutil.copytree(built.dist, tmp_path / "copy")
    apt = apt_of(copy, tmp_path / "apt")
    built.run(f"image/dist/apt-key new {tmp_path}/other")
    built.run(f"image/dist/repository {copy} {copy.as_uri()}", BRAMBLE_APT_KEY=f"{tmp_path}/other")
    status, output = apt.try_to("update")
    assert status != 0 and "not signed" in output


def test_the_keys_are_made_once_outside_the_project_and_stay_private(built):
    keys = sorted((built.home / ".config/bramble").iterdir())
    assert [(key.name, key.stat().st_mode & 0o777) for key in keys] == [
        ("apt-key.asc", 0o600),
        ("signing-key.pem", 0o600),
    ]
    assert [built.output.count(str(key)) for key in keys] == [1, 1]
    before = [key.read_bytes() for key in keys]
    assert built.run("image/dist/make --check") == ""
    assert "exists" in built.try_to(f"image/dist/apt-key new {keys[0]}")[1]
    assert [key.read_bytes() for key in keys] == before
    assert not [path for path in built.dist.iterdir() if b"PRIVATE KEY" in path.read_bytes()]
    assert not (built.home / ".gnupg").exists()


def test_debians_kernel_isnt_offered_for_a_pi_5_and_addresses_follow_the_variable(checkout):
    checkout.run("git tag v0.1.0")
    checkout.run(block("release.md", "make dist").strip() + " BASE=debian DIST_URL=https://example.org/pis/")
    (entry,) = read_json(checkout, "os_list.json")["os_list"]
    assert entry["devices"] == ["pi4-64bit", "pi3-64bit"]
    assert entry["url"] == "https://example.org/pis/bramble-0.1.0-arm64.img.xz"
    (bundle,) = read_json(checkout, "update.json")["bundles"]
    assert bundle["url"] == "https://example.org/pis/bramble-0.1.0-arm64.raucb"
    assert "URIs: https://example.org/pis/\n" in (checkout.dist / "bramble.sources").read_text()

    # Files of an earlier commit don't become a release, and the last release stays.
    checkout.commit("0.1.1")
    status, output = checkout.try_to("BASE=debian image/dist/make")
    assert status != 0 and "is missing" in output and read_json(checkout, "update.json")["version"] == "0.1.0"


@pytest.mark.parametrize(
    "variable, complaint",
    [
        ("DIST_URL=example.org", "DIST_URL must be"),
        ("LATEST_URL=https://ann:secret@example.org", "LATEST_URL must be"),
        ("BASE=ubuntu", "BASE must be"),
        ("BRAMBLE_REBUILD=today", "BRAMBLE_REBUILD must be"),
        ("BRAMBLE_APT_KEY=missing", "can't be read"),
        ("BRAMBLE_APT_KEY=image/card/raspios-key.asc", "isn't an apt key"),
        ("BRAMBLE_SIGNING_KEY=missing", "can't be read"),
    ],
)
def test_a_mistake_is_reported_before_the_build(checkout, variable, complaint):
    status, output = checkout.try_to(f"make dist {variable}")
    assert status != 0 and complaint in output and not checkout.has_built(), output


def test_versions_rise_with_each_rebuild_and_each_commit(checkout):
    def version(rebuild: str = "") -> str:
        return checkout.run("image/version .", BRAMBLE_REBUILD=rebuild).strip()

    versions = [version(), version("202612020417")]
    checkout.run("git tag v0.1.0")
    versions += [version(), version("202612020417"), version("202701020417")]
    for following in ("0.1.0", "0.1.1"):
        checkout.commit(following)
        versions.append(version())
    for older, newer in zip(versions, versions[1:], strict=False):
        checkout.run(f"dpkg --compare-versions '{older}' lt '{newer}'")
