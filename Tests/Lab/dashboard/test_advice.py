"""The buttons that advice names in place of `config confirm` and `pair join`, in Chromium."""

from dashboard.nodes import Client
from harness.dashboard import expect, open_dashboard
from harness.pairing import KEYLESS, close, one_cluster, pairing
from harness.private_pages import hash_of, protect
from lab import Lab


def test_a_private_page_that_is_gone_from_the_file_is_confirmed(single):
    node = single.nodes[0]
    protect(node, "/", f'{{ ann = "{hash_of("one")}" }}')
    node.start(write=False)
    single.wait_until(lambda: single.holders(), "it has the address")
    with open_dashboard(single) as dashboard:
        node.write_configuration()
        node.reload()
        expect(dashboard.main).to_contain_text("use “Confirm” on the Overview")
        dashboard.button("Confirm").click()
        expect(dashboard.dialog).to_contain_text("become public")
        assert single.http("/").status == 401
        dashboard.button("Go on without them").click()
        single.wait_until(lambda: single.http("/").status == 200, "the page is public")
        expect(dashboard.main).not_to_contain_text("Confirm")


def test_a_cluster_joins_another():
    with Lab(3, KEYLESS) as lab:
        first, *others = lab.nodes
        first.start()
        lab.wait_until(first.status, "it runs")
        close(lab, first)
        lab.start(*others)
        lab.wait_until(lambda: one_cluster(lab, *others), "two are another cluster")
        close(lab, *others)
        own = pairing(others[0])["fingerprint"]
        # `open_dashboard` waits for the password on all running nodes.
        assert first.stop() == 0
        with open_dashboard(lab, others[0].address) as dashboard:
            first.start()
            lab.wait_until(first.status, "it runs again")
            dashboard.go("nodes")
            dashboard.button("Add a Pi").click()
            dashboard.dialog.get_by_text("Already two clusters?").click()
            expect(dashboard.dialog).to_contain_text(own)
            dashboard.button("Join another cluster").click()
            dashboard.page.get_by_label("Fingerprint", exact=True).fill(own)
            dashboard.button("Ask to join").click()
            expect(dashboard.dialog).to_contain_text("That fingerprint belongs to this node")
            expect(dashboard.dialog).not_to_contain_text("Overview")
            dashboard.check("nodes-join")
            dashboard.page.get_by_label("Fingerprint", exact=True).fill(pairing(first)["fingerprint"])
            dashboard.button("Ask to join").click()
            expect(dashboard.dialog).to_contain_text(own)
        lab.wait_until(lambda: own in [node["fingerprint"] for node in pairing(first)["asking"]], "it asks")
        Client(first, first.address).json("POST", "/api/pairing/admit", {"fingerprint": own})
        lab.wait_until(lambda: one_cluster(lab, *lab.nodes), "all are one cluster", timeout=60)
