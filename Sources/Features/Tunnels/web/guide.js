// The guide to a Cloudflare tunnel.
import { advice } from "../../advice.js";
import { activeConditions, toneOf } from "../../conditions/state.js";
import { provided } from "../../extensions.js";
import { hostOf, link, steps } from "../../pages/guides/steps.js";
import { latest, subscribe } from "../../stream.js";
import { badge, button, copyable, emptyState, field, form, format, h, loadingState, row, update } from "../../ui/index.js";
import { addTunnel, unsharedName } from "./settings.js";

/** @typedef {import("../../types.js").Tunnel} Tunnel */

/** @param {Tunnel} tunnel @returns {import("../../pages/guides/steps.js").Result} */
export function connectorResult({ name, connectors }) {
  const expected = connectors.filter(({ state }) => state !== "stopped" && state !== "absent");
  const connected = expected.filter(({ state }) => state === "connected").length;
  if (connected > 0 && connected === expected.length) return { tone: "good", text: `The tunnel is connected on ${format.count(connected, "node")}.` };
  const condition = activeConditions().find(({ code, page, subject }) => code === "offline" || (page === "tunnels" && subject === name));
  if (condition) return { tone: toneOf(condition), text: h("p", { "data-code": condition.code }, `${condition.title}. `, advice(condition.details)) };
  return { tone: "accent", text: `Connected so far: ${connected} of ${expected.length}.` };
}

/** @param {import("../../router.js").Page} page */
export function showGuide({ root, signal }) {
  const { checkOutside, verdictResult } = provided("outsideSteps");
  /** @type {{name: string, report: import("../../types.js").OutsideReport} | null} */
  let tested = null;

  /** @param {import("../../ui/form.js").Values} values */
  async function onsubmit(values) {
    const name = hostOf(values.name);
    tested = { name, report: await checkOutside(name, signal) };
    render();
  }

  function render() {
    /** @type {{tunnels?: Tunnel[]}} */
    const { tunnels = [] } = latest("status");
    const tunnel = tunnels.find(({ kind, name }) => kind === "cloudflare" && name !== unsharedName);
    const connectors = tunnel?.connectors.map(({ name, state }) => (state === "connected" ? badge(`${name} is connected`, "good", "check") : badge(`${name} isn't connected`)));
    update(
      root,
      steps(
        [
          {
            title: "Create a tunnel at Cloudflare",
            body: [
              h("p", null, "You need an account and a domain at ", link("Cloudflare", "https://dash.cloudflare.com/"), ". Create a tunnel there, and copy the command that it shows. Don't run it: paste it here."),
              row(button(tunnel ? "Replace the token" : "Paste the token", { kind: tunnel ? undefined : "primary", onclick: addTunnel })),
            ],
            result: tunnel && { tone: "good", text: `The cluster has the tunnel ${tunnel.name}.` },
          },
          {
            title: "Watch the nodes connect",
            body: [h("p", null, "Each node opens its own connection, so the tunnel survives the loss of any of them."), connectors && row(connectors)],
            result: tunnel && connectorResult(tunnel),
          },
          {
            title: "Give the tunnel a name",
            body: [
              h("p", null, "At Cloudflare, add a public hostname to the tunnel, with the service ", copyable(`http://localhost:${tunnel?.port ?? 7390}`, "the service")),
              form({ submit: "Test the name", onsubmit }, field("The public hostname", { name: "name", required: true, placeholder: "www.example.org" })),
            ],
            result: tested && verdictResult(tested.report),
          },
        ],
        emptyState({ icon: "tunnel", tone: "good", title: "Your site is on the Internet", actions: button(`Open ${tested?.name}`, { kind: "primary", icon: "external", href: `https://${tested?.name}/` }) }),
      ),
    );
  }
  update(root, loadingState());
  subscribe("status", render, signal);
}
