"""`.ci/build` with the real compiler, on a package of one file."""

import shutil
import subprocess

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
