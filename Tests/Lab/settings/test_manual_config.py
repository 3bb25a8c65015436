"""The manual's `bramble config` blocks, run on one node and checked on another."""

import shlex
import sys

from harness.commands import ask
from node import BRAMBLE, PROJECT

sys.path.append(f"{PROJECT}/Tests/Manual")

from blocks import block  # noqa: E402
from pc import Pc  # noqa: E402


def test_settings_are_changed_on_one_node_and_reach_another(lab, tmp_path):
    first, second, _ = lab.nodes
    lab.start()
    lab.wait_formed()
    pc = Pc(lab, tmp_path)
    enter = shlex.join(["nsenter", f"--net=/run/netns/{first.namespace}", BRAMBLE])
    pc.write("bin/bramble", f'#!/bin/sh\nexec {enter} "$@" --config {first.config_path}\n').chmod(0o755)

    def value(path: str) -> str:
        done = ask(second, "config", "get", path)
        assert done.returncode == 0, done
        return done.stdout.strip()

    assert 'quiet = "22:00-07:00"' in pc.paste(block("change-a-setting.md", "set lights.quiet"))
    assert value("lights.quiet") == "22:00-07:00"
    pc.paste("bramble config unset lights.quiet")
    assert value("lights.quiet") == "never"
    pc.paste(block("lights.md", "set lights.quiet"))
    assert value("lights.quiet") == "22:00-07:00"

    assert "8001" in pc.paste(block("configuration.md", "config undo"))
    assert value("app.guestbook.port") == "8000"

    # The saved file has all settings, so applying it changes nothing, and later it takes back what was set since.
    history = ask(second, "config", "history").stdout
    pc.paste(block("configuration.md", "config apply"))
    assert ask(second, "config", "history").stdout == history
    pc.paste(block("internet.md", "show_status_to"))
    assert value("http.show_status_to") == "nobody" and lab.http("/.bramble/api/status").status != 200
    pc.paste("bramble config apply settings.toml")
    assert value("http.show_status_to") == "local"

    # Without HTTPS, no node asks an issuer for these names.
    pc.paste("bramble config set https.enabled false")
    pc.paste(block("use-your-domain.md", "set https.names"))
    assert "www.example.org" in value("https.names")

    # The example's address is not in the lab's network, so the reader types one that is.
    address = first.address.rpartition(".")[0] + ".250"
    pc.paste(block("pis.md", "set floating.addresses").replace("192.168.1.250", address))
    assert address in value("floating.addresses")
    pc.paste(f"curl --fail --silent --max-time 10 --output /dev/null http://{address}/")
