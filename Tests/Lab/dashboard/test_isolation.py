"""A script on a published site gets nothing from the dashboard, even while the owner is signed in in that browser."""

from harness.dashboard import PASSWORD, PORT, expect, open_dashboard
from lab import FLOATING

# Runs in the site's page. Each entry of the result is what one attempt got.
SCRIPT = """async ({dashboard, node, password, token}) => {
    const attempt = async (action) => { try { return await action(); } catch { return "blocked"; } };
    const send = (url, options) => attempt(async () => (await fetch(url, {credentials: "include", ...options})).status);
    const drain = `${dashboard}/api/nodes/${node}/drain`;
    const frame = document.body.appendChild(Object.assign(document.createElement("iframe"), {src: dashboard}));
    await new Promise(done => { frame.onload = done; });
    const popup = window.open(dashboard);
    await new Promise(done => setTimeout(done, 1000));
    const guess = {method: "POST", mode: "no-cors", body: JSON.stringify({password: "a wrong guess"})};
    for (let count = 0; count < 30; count++) await send(`${dashboard}/api/session`, guess);
    return {
        storage: JSON.stringify({...localStorage, ...sessionStorage}) + document.cookie,
        read: await send(`${dashboard}/api/status`),
        blind_action: await send(drain, {method: "POST", mode: "no-cors"}),
        action_with_token: await send(drain, {method: "POST", headers: {Authorization: `Bearer ${token}`}}),
        sign_in: await send(`${dashboard}/api/session`,
            {method: "POST", headers: {"Content-Type": "application/json"}, body: JSON.stringify({password})}),
        own_origin: await send(`/.bramble/api/nodes/${node}/drain`, {method: "POST"}) >= 400,
        frame: await attempt(() => frame.contentWindow.localStorage.length),
        popup: await attempt(() => popup.localStorage.length),
    };
}"""


def test_a_script_on_a_published_site_can_do_nothing(formed):
    lab, leader = formed
    target = lab.backups(leader)[0]
    with open_dashboard(lab) as dashboard:
        token = dashboard.page.evaluate("JSON.parse(localStorage['bramble.session']).token")
        site = dashboard.page.context.new_page()
        site.goto(f"http://{FLOATING}/")
        given = {"dashboard": dashboard.origin, "node": target.status().node_id, "password": PASSWORD, "token": token}
        assert site.evaluate(SCRIPT, given) == {
            "storage": "{}", "read": "blocked", "blind_action": "blocked", "action_with_token": "blocked",
            "sign_in": "blocked", "own_origin": True, "frame": "blocked", "popup": "blocked"}
        # The dashboard refused to load in the frame, so no click can be stolen.
        assert [frame.url for frame in site.main_frame.child_frames] == ["chrome-error://chromewebdata/"]
        assert not target.status().report["node"]["draining"]

        # The script's guesses haven't locked the owner out.
        dashboard.page.bring_to_front()
        dashboard.button("Sign out").click()
        expect(dashboard.button("Sign in")).to_be_visible()
        dashboard.sign_in()

        # The same request works for the owner, so it was refused for its origin.
        token = dashboard.page.evaluate("JSON.parse(localStorage['bramble.session']).token")
        path = f"/api/nodes/{given['node']}/drain"
        assert lab.http(path, method="POST", port=PORT, headers={"Authorization": f"Bearer {token}"}).status == 200
