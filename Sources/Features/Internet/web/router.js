// The step in which the router forwards ports, which two guides have.
import { link } from "../../pages/guides/steps.js";
import { saveSettings } from "../../pages/settings/save.js";
import { latest } from "../../stream.js";
import { button, h, row } from "../../ui/index.js";

/** @param {string} ports in words @param {import("../../ui/dom.js").Child} test the button that tests the step @param {string} [tunnelGuide] */
export function forwardPorts(ports, test, tunnelGuide = "#/guides/tunnel") {
  const address = latest("status")?.floating[0]?.address ?? "this node";
  const ask = () => saveSettings({ edits: [{ path: "internet.forward_ports", value: true }] });
  return [
    h("p", null, `In your router, forward ${ports} to `, h("strong", null, address), ". Many routers let Bramble do that. Then everybody on the Internet can open your site."),
    row(button("Ask my router", { onclick: ask }), test),
    h("p", { class: "quiet small" }, "If your router has no public address, use ", link("a tunnel", tunnelGuide), "."),
  ];
}
