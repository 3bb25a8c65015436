"""The zip reader of the dashboard's pages, under node."""

import json
import subprocess
import zipfile
from pathlib import Path

from harness.dashboard import WEB
from harness.dashboard_uploads import zipped

FILES = {"index.html": "page " * 20, "grüße/a.txt": "stored", "empty": ""}
SEED, ROUNDS = 1, 4000


def test_a_damaged_zip_is_refused_or_its_parts_have_the_bytes_that_were_hashed(tmp_path):
    plain, commented = tmp_path / "plain.zip", tmp_path / "commented.zip"
    plain.write_bytes(zipped({name: text.encode() for name, text in FILES.items()}))
    with zipfile.ZipFile(commented, "w") as archive:
        archive.comment = b"comment"
        archive.mkdir("grüße")
        for name, text in FILES.items():
            entry = zipfile.ZipInfo(name)
            entry.comment, entry.extra = b"note", b"\xfe\xca\x02\x00ab"
            archive.writestr(entry, text, zipfile.ZIP_DEFLATED)
    script = Path(__file__).with_name("zip_fuzz.mjs")
    command = ["node", script, WEB / "upload/zip.js", str(SEED), str(ROUNDS), plain, commented]
    done = subprocess.run(command, capture_output=True, text=True, timeout=600, check=False)
    assert done.returncode == 0, done.stderr
    report = json.loads(done.stdout)
    assert report["files"] == [FILES, FILES]
    assert min(report["accepted"], report["refused"]) > ROUNDS / 10
