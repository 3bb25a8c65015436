"""What the build uses and links."""

import json
import re
import subprocess
from pathlib import Path

import pytest
from node import BRAMBLE, PROJECT

pytestmark = pytest.mark.short

SYSTEM_LIBRARIES = set(
    "archive brotlidec brotlienc c crypt expat gcc_s gpiod lzma m stdc++ systemd yaml-0 z zstd".split()
)
# A release links these statically.
SWIFT_RUNTIME = re.compile(r"swift\w+|dispatch|BlocksRuntime|FoundationEssentials")


def test_the_program_links_only_these_libraries_and_no_icu():
    needed = re.findall(r"\(NEEDED\).*\[lib(.*?)\.so", subprocess.check_output(["readelf", "-d", BRAMBLE], text=True))
    assert {name for name in needed if not SWIFT_RUNTIME.fullmatch(name)} == SYSTEM_LIBRARIES
    assert Path(BRAMBLE).read_bytes().count(b"icudt") == 0, "something imports Foundation, not FoundationEssentials"


def test_each_package_has_an_exact_version():
    if not Path(PROJECT, "Package.resolved").exists():
        pytest.skip("nothing was built in this clone")
    pins = json.loads(Path(PROJECT, "Package.resolved").read_text())["pins"]
    exact = re.findall(r'/([\w-]+)", exact: "([\d.]+)"', Path(PROJECT, "Package.swift").read_text())
    assert dict(exact) == {pin["identity"]: pin["state"]["version"] for pin in pins}
