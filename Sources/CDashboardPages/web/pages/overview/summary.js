// The sentence at the top: all is well, or what is wrong, what still works, and a button that fixes it.
import { advice } from "../../advice.js";
import { session } from "../../session.js";
import { siteURL } from "../../site-url.js";
import { subscribe } from "../../stream.js";
import { announce, button, details, format, h, icon, loadingState, toneIcons, update, verdict } from "../../ui/index.js";
import { findProblems, fixButton, isServing } from "./problems.js";

/** @typedef {import("../../types.js").Status} Status */

/** @param {Status} status */
function whatWorks(status) {
  const members = status.cluster.members.filter((member) => member.state !== "left");
  const serving = members.filter(isServing);
  const held = status.floating.find((floating) => floating.holder_id || floating.holder_address);
  if (serving.length === 0) return { isUp: false, text: "No Pi serves your site now." };
  if (!held && status.floating.length > 0) {
    return { isUp: false, text: "No Pi has the floating address now. Your site still answers at the Pis' own addresses." };
  }
  const place = held ? ` at ${held.address}` : "";
  if (serving.length === 1) return { isUp: true, text: `Your site is up${place}. ${serving[0].name} serves it alone, so no other Pi could take over.` };
  const who = serving.length < members.length ? `${serving.length} of ${members.length}` : serving.length === 2 ? "both" : `all ${serving.length}`;
  return { isUp: true, text: `Your site is up${place}, on ${who} Pis.` };
}

/** @param {import("./problems.js").Problem} problem */
const otherProblem = ({ title, text, tone, fix }) =>
  h(
    "li",
    { class: tone, key: title },
    icon(toneIcons[tone]),
    h("p", { class: "grow" }, h("strong", null, advice(title)), " ", advice(text)),
    session.isAdmin && fixButton(fix, { small: true }),
  );

/** @param {AbortSignal} signal */
export function summary(signal) {
  const root = h("div");
  /** @type {{status?: Status, nodes: import("./pis.js").Vitals[], title?: string}} */
  const state = { nodes: [] };

  function render() {
    const { status, nodes } = state;
    if (!status) return update(root, loadingState());
    const [first, ...others] = findProblems(status, nodes);
    const works = whatWorks(status);
    const tone = works.isUp ? (first ? first.tone : "good") : "bad";
    const title = first?.title ?? (works.isUp ? "All is well." : "Visitors can't reach your site.");
    if (state.title && state.title !== title) announce(`${title} ${works.text}`);
    state.title = title;
    const isNew = session.isAdmin && status.site.number === undefined;
    const actions = first
      ? session.isAdmin && fixButton(first.fix, { kind: "primary" })
      : [button("Open your site", { href: siteURL(status), icon: "external" }), isNew && button("Publish your own", { href: "#/start", kind: "primary" })];
    /** @param {typeof others} problems */
    const list = (problems) => h("ul", { class: "plain-list problems" }, problems.map(otherProblem));
    update(
      root,
      verdict(
        { tone, title: advice(title), isLong: title.length > 60, text: works.text, detail: first?.text && advice(first.text), actions: h("div", { class: "row", key: title }, actions) },
        others.length > 2 ? details(format.count(others.length, "more problem"), list(others)) : others.length > 0 && list(others),
      ),
    );
  }

  render();
  subscribe("status", (status) => [Object.assign(state, { status }), render()], signal);
  subscribe("vitals", ({ nodes }) => [Object.assign(state, { nodes }), render()], signal);
  return root;
}
