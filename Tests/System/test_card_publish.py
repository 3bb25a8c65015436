"""A site gets onto a card's node by SSH, in each way that the manual has."""

from pathlib import Path

import pytest
from cards import BOOT, customized, floating_address, page, switch_on
from computer import Owner
from dhcp import Dnsmasq
from guest import Bench
from manual_steps import page as manual, write

pytestmark = pytest.mark.card


@pytest.mark.short
def test_a_site_is_sent_copied_and_pushed(tmp_path: Path) -> None:
    owner = Owner(tmp_path)
    owner.patience = BOOT
    card = customized(str(tmp_path / "card.img"), "--ssh-key", str(tmp_path / "key.pub"))
    site = tmp_path / "public" / "index.html"
    with Bench(1, card) as bench, Dnsmasq(bench):
        guest, = switch_on(bench).guests
        floating = floating_address(bench)
        owner.connect(bench.client, next(address for address in guest.addresses() if address != floating))
        bench.wait_until(lambda: owner.try_to("ssh root@oak.local true").returncode == 0, "SSH lets its owner in", BOOT)
        send, = manual("publish-a-site.md").commands("On Pis with the card image")
        push, = manual("publish.md").commands("With git push")
        write(site, "Sent")
        owner.paste(send)
        assert "Sent" in page(guest)
        write(site, "Copied")
        owner.paste("rsync --archive --delete public/ root@oak.local:/var/lib/bramble/site/; ssh root@oak.local systemctl reload bramble")
        bench.wait_until(lambda: "Copied" in page(guest), "the site in the folder is served", BOOT)
        write(site, "Pushed")
        owner.paste(f"""
cd public; git init --quiet --initial-branch=main; git add .
git -c user.name=Ada -c user.email=ada@example.org commit --quiet --message=First
{push}""")
        assert "Pushed" in page(guest)
        # The card's own Hugo, and the other programs that sources and backups need.
        said = guest.run("git lfs version && ssh -V && age --version && mountpoint /var/lib/private/bramble-fetch")
        assert "is a mountpoint" in said, said
        owner.paste("""
cd public; mkdir layouts; echo 'Built by {{ "hugo" | title }}' >layouts/index.html; touch hugo.toml; git add .
git -c user.name=Ada -c user.email=ada@example.org commit --quiet --message=Second
git push -o build=hugo -o folder=public pi main""")
        assert "Built by Hugo" in page(guest)
