"""`.ci/build` with the real compiler, on a package of one file."""

import runpy
import shutil
import subprocess

import pytest
from checkout import PROJECT

MANIFEST = """// swift-tools-version:6.2
import PackageDescription
let package = Package(name: "bramble", targets: [.executableTarget(name: "bramble")])
"""


def test_a_warning_fails_only_a_strict_build_even_if_an_earlier_build_compiled_it(tmp_path):
    def build(*options):
        command = [tmp_path / ".ci/build", "--product", "bramble", *options]
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        return done.returncode, done.stdout

    shutil.copytree(PROJECT / ".ci", tmp_path / ".ci")
    (tmp_path / "Package.swift").write_text(MANIFEST)
    source = tmp_path / "Sources/bramble/main.swift"
    source.parent.mkdir(parents=True)
    source.write_text("func unused() { let value = 1 }\n")
    status, output = build()
    assert status == 0 and "The first build takes about" in output and "never used" in output, output
    status, output = build("--strict")
    assert status == 1 and "never used" in output and "warnings in Sources/bramble/main.swift" in output, output
    source.write_text("func unused() {}\n")
    status, output = build("--strict")
    assert status == 0 and "warning" not in output and "The first build" not in output, output


def test_the_precompiled_header_is_made_again_only_after_a_system_header_has_changed(tmp_path, monkeypatch):
    shutil.copytree(PROJECT / ".ci", tmp_path / ".ci")
    (tmp_path / ".build").mkdir()
    (tmp_path / "array").write_text("#include_next <array>\n")
    monkeypatch.setenv("CPLUS_INCLUDE_PATH", str(tmp_path))
    options = runpy.run_path(str(tmp_path / ".ci/build"))["options"]

    def made_at():
        if "-include-pch" not in options("debug"):
            pytest.skip("this toolchain gets no precompiled header")
        return (tmp_path / ".build/standard-debug.pch").stat().st_mtime_ns

    first = made_at()
    assert made_at() == first
    (tmp_path / "array").write_text("#include_next <array>\n// updated\n")
    assert made_at() != first
