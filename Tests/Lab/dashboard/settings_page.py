"""Steps on the page Settings."""

from harness.dashboard import Dashboard, expect
from lab import Lab


def fill(dashboard: Dashboard, texts: dict[str, str]) -> None:
    """Types into the controls with these names."""
    for name, text in texts.items():
        dashboard.page.locator(f'[name="{name}"]').fill(text)


def submit(dashboard: Dashboard, name: str) -> None:
    """Waits for a dialog, presses its button, and waits until it has closed."""
    dashboard.dialog.get_by_role("button", name=name, exact=True).click()
    expect(dashboard.dialog).to_have_count(0)


def unplug_leader(lab: Lab, dashboard: Dashboard) -> None:
    """Pulls the leader's cable, waits until the page follows the next one, and plugs it in again."""
    (leader,) = lab.holders()
    lab.pull(leader)
    dashboard.wait_live(lab.wait_until(lambda: [node for node in lab.holders() if node is not leader], "takeover")[0])
    lab.replug(leader)
    lab.wait_formed()
