"""The Overview in a real browser: the first sentence, the Pis' cards, a takeover, and the charts."""

import copy
import json
import re

import pytest
from dashboard.fake_stream import condition, replace_stream
from harness.chromium import Chromium
from harness.dashboard import PASSWORD, PORT, expect, open_dashboard, set_password
from harness.hardware import Hardware
from lab import FLOATING

# In the page: the times in ms at which an LED's animation switches it, and its period.
SWITCHES = """led => {
    const {effect} = led.getAnimations()[0], {duration} = effect.getTiming();
    return [...effect.getKeyframes().map(frame => Math.round(frame.offset * duration)), duration];
}"""
WAIT_FOR = """const waitFor = async (find) => {
    for (let tries = 0; !find(); tries++) {
        if (tries > 1200) throw new Error(document.body.innerText);
        await new Promise(done => setTimeout(done, 50));
    }
    return find();
};"""


def card(dashboard, node):
    return dashboard.page.locator(f'[data-node="{node.name}"]')


@pytest.mark.short
def test_the_embedded_pages_sign_in_and_show_the_node(single):
    """In plain Chromium, without Playwright."""
    single.start()
    set_password(single.wait_formed())
    with Chromium(single.client, f"{single.directory}/browser", {"bramble.local": FLOATING}) as browser:
        browser.open(f"http://{FLOATING}:{PORT}/")
        name = browser.run(WAIT_FOR + f"""
            const field = await waitFor(() => document.querySelector("[name=password]"));
            field.value = {json.dumps(PASSWORD)};
            field.form.requestSubmit();
            await waitFor(() => document.querySelector(".chart"));
            return (await waitFor(() => document.querySelector(".pi.leading h3"))).textContent;""")
        assert name == "n1"
        assert [entry for entry in browser.told("Log.entryAdded") if entry["entry"]["level"] == "error"] == []
        assert browser.told("Runtime.exceptionThrown") == []


def test_a_takeover_is_shown_live_and_the_buttons_fix_what_is_wrong(formed):
    lab, leader = formed
    with open_dashboard(lab) as dashboard:
        page, verdict = dashboard.page, dashboard.page.locator("#verdict")
        expect(verdict).to_have_text("All is well.")
        expect(card(dashboard, leader)).to_contain_text(re.compile(f"{FLOATING}.*Leader.*33\\s% of the visitors"))
        # The leader's green light has a heartbeat, and a member's is steady.
        expect(card(dashboard, leader).get_by_role("img")).to_have_accessible_name(
            "Lights: green blinking, yellow on, red off")
        assert card(dashboard, leader).locator(".led.green").evaluate(SWITCHES) == [0, 100, 250, 350, 1400]
        member = lab.backups(leader)[0]
        assert card(dashboard, member).locator(".led.green").evaluate("led => led.getAnimations().length") == 0

        assert member.run_command("drain", "--config", member.config_path).returncode == 0
        expect(dashboard.condition("drained")).to_contain_text(f"{member.name} is out of service.")
        dashboard.button(f"Resume {member.name}").click()
        expect(dashboard.condition("drained")).to_have_count(0)

        dashboard.button("Last day").focus()
        page.evaluate("window.notReloaded = true")
        lab.pull(leader)
        successor = lab.wait_formed(*lab.backups(leader))
        dashboard.wait_live(successor)
        expect(card(dashboard, successor)).to_contain_text(FLOATING)
        expect(page.locator(".takeover")).to_contain_text(f"{successor.name} took over from {leader.name}")
        expect(verdict).to_have_text(f"{leader.name} is gone.")
        expect(dashboard.main).to_contain_text(f"Your site is up at {FLOATING}, on 2 of 3 Pis.")
        expect(card(dashboard, leader)).to_contain_text("Gone")
        expect(page.get_by_role("list", name="Latest events")).to_contain_text(successor.name)
        expect(dashboard.button("Last day")).to_be_focused()
        assert page.evaluate("window.notReloaded")
        dashboard.check("overview-takeover")

        expect(page.get_by_role("button", name="Forget")).to_have_count(0)
        page.get_by_role("link", name="Show the Pis").click()
        page.get_by_role("button", name="Forget").click()
        dashboard.button("Forget").click()
        expect(dashboard.dialog).to_have_count(0)
        dashboard.go("overview")
        expect(verdict).to_have_text("All is well.")


def test_each_pi_shows_its_sensors_and_a_failing_card_can_be_drained(lab):
    sensors = [Hardware(node) for node in lab.nodes]
    for node, hardware in zip(lab.nodes, sensors, strict=True):
        node.start(through=hardware.through)
    lab.wait_settled()
    n1, n2, n3 = lab.nodes
    with open_dashboard(lab) as dashboard:
        expect(card(dashboard, n1)).to_contain_text(
            re.compile(r"Temperature48\s°CVoltageGoodMemory768\sMB freeCard\d.* freeCard errorsNoneVersion\d"))
        sensors[1].set(card_errors=2)
        expect(card(dashboard, n2)).to_contain_text("Card errors2")
        expect(dashboard.page.locator("#verdict")).to_contain_text(re.compile(f"card.*{n2.name}|{n2.name}.*card"))
        sensors[0].set(temperature=84_000, throttled="60006")
        sensors[2].set(voltage_alarm=1)
        expect(card(dashboard, n1)).to_contain_text(re.compile(r"84\s°C"))
        expect(card(dashboard, n3)).to_contain_text("Too low")
        expect(card(dashboard, n3).get_by_role("img")).to_have_accessible_name(re.compile("red on"))
        expect(dashboard.button(f"Identify {n1.name}")).to_be_visible()
        expect(dashboard.main.get_by_text(f"{n3.name} gets too little power.")).to_have_count(1)
        dashboard.check("overview-hardware")
        dashboard.button(f"Drain {n2.name}").click()
        expect(card(dashboard, n2)).to_contain_text("Drained")

        dashboard.go("nodes")
        expect(dashboard.main).to_contain_text(f"{n3.name} gets too little power.")
        expect(dashboard.main.get_by_role("img", name="Lights: ")).to_have_count(3)
        dashboard.check("nodes-hardware")


def test_the_charts_can_be_read_with_the_keyboard(single):
    single.start()
    node = single.wait_formed()
    for _ in range(7):
        single.http("/nothing")
    changed = node.run_command("config", "set", "lights.quiet", "02:00-02:01", "--config", node.config_path)
    assert changed.returncode == 0
    with open_dashboard(single) as dashboard:
        page, slider = dashboard.page, dashboard.page.get_by_role("slider")
        expect(dashboard.main).to_contain_text("7 not found or refused")
        expect(page.locator(".marker").first).to_be_attached()
        slider.press("Home")
        expect(slider).to_have_attribute("aria-valuetext", re.compile("no data"))
        spoken = []
        for key in ["End"] + 10 * ["ArrowLeft"]:
            slider.press(key)
            spoken.append(slider.get_attribute("aria-valuetext"))
        assert any("[lights]" in text for text in spoken), spoken
        assert any(re.search(r"Requests [1-9]\d*, Errors 0, Latency \d", text) for text in spoken), spoken
        with page.expect_response("**/api/traffic?range=day"):
            dashboard.button("Last day").click()
        expect(dashboard.button("Last day")).to_have_attribute("aria-pressed", "true")
        page.get_by_text("Show as a table").click()
        expect(page.get_by_role("table")).to_contain_text("[lights]")


def test_fifty_nodes_fit_and_their_names_stay_text(single):
    """The stream is replaced by one with 50 copies of a real node's reports."""
    single.start()
    status = single.wait_formed().status().report
    markup = "<img src=x onerror=alert(1)>"
    with open_dashboard(single) as dashboard:
        page = dashboard.page
        token = page.evaluate("JSON.parse(localStorage['bramble.session']).token")
        vitals = page.evaluate("headers => fetch('/api/vitals', {headers}).then(reply => reply.json())",
                               {"Authorization": f"Bearer {token}"})
        for members in (status["cluster"]["members"], vitals["nodes"]):
            members += [copy.deepcopy(members[0]) | {"id": f"{index:032x}", "name": f"pi-{index}", "self": False}
                        for index in range(49)]
            members[-1] |= {"name": markup, "state": "dead"}
        status["conditions"] = [condition("node_gone", "risk", "nodes", f"{markup} is gone", details=markup)]
        replace_stream(dashboard, status=status, vitals=vitals)
        expect(page.locator(".pi")).to_have_count(50)
        expect(page.locator("#verdict")).to_have_text(f"{markup} is gone.")
        assert page.locator(".pis").bounding_box()["height"] < 1200
        dashboard.button("Details").click()
        expect(page.get_by_role("meter", name="Share of the visitors")).to_have_count(49)
        expect(dashboard.main.locator("img")).to_have_count(0)
