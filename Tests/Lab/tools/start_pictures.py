"""Takes the pictures of docs/start/first-site.md: three new nodes, from the welcome page to a live site."""

from pathlib import Path

from dashboard.start import choose_password, drop_site, expect_progress, make_it_yours
from dhcp import Dnsmasq
from harness.dashboard import PROJECT, Dashboard, browser, expect
from harness.dashboard_access import new_cluster, power_on
from harness.leases import lease

NAMES = ("bramble-4f1c2d", "bramble-7a90e3", "bramble-c25b18")
WIDTH = 1080


def take(dashboard: Dashboard, name: str, height: int) -> None:
    """Saves the top of the page."""
    dashboard.page.set_viewport_size({"width": WIDTH, "height": height})
    dashboard.page.mouse.move(0, 0)
    dashboard.page.evaluate("scrollTo(0, 0)")
    dashboard.page.screenshot(path=PROJECT / f"docs/pictures/start-{name}.png")


def main() -> None:
    with new_cluster(len(NAMES)) as lab, Dnsmasq(lab):
        for node, name in zip(lab.nodes, NAMES, strict=True):
            node.configuration["node"]["name"] = name
            power_on(node)
        lab.wait_until(lambda: all(len(node.status().alive) == len(NAMES) for node in lab.nodes), "all have paired")
        address = lab.wait_until(lambda: lease(lab.nodes[0]).get("address", ""), "the router has given an address")
        lab.wait_until(lambda: lab.http("/", address).status == 200, "the welcome page is there")
        with browser(lab, address, device_scale_factor=0.75, reduced_motion="reduce") as dashboard:
            dashboard.page.goto(f"http://{address}/")
            expect(dashboard.page.locator("#members > li")).to_have_count(len(NAMES))
            expect(dashboard.page.locator("#served-by")).to_contain_text("bramble")
            take(dashboard, "welcome", dashboard.page.evaluate("nodes.offsetTop + nodes.offsetHeight + 12"))
            make_it_yours(dashboard)
            expect(dashboard.page.get_by_label("New password")).to_be_visible()
            take(dashboard, "password", 560)
            choose_password(dashboard)
            dashboard.wait_live()
            take(dashboard, "drop", 590)
            drop_site(dashboard, Path(lab.directory))
            for name in NAMES:
                expect_progress(dashboard, f"{name} has it")
            take(dashboard, "live", 620)


if __name__ == "__main__":
    main()
