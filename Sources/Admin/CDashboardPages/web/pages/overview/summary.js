// The top of the Overview: the worst condition or "All is well", the other conditions, and the addresses.
import { fixButton } from "../../conditions/fix.js";
import { conditionList, explanation } from "../../conditions/list.js";
import { activeConditions, toneOf } from "../../conditions/state.js";
import { session } from "../../session.js";
import { liveURL } from "../../site-url.js";
import { subscribe } from "../../stream.js";
import { announce, button, details, format, h, loadingState, row, update, verdict } from "../../ui/index.js";
import { isServing } from "../nodes/members.js";
import { addressCard } from "./addresses.js";

/** @typedef {import("../../types.js").Status} Status */

/** The most characters that fit a phone in the verdict's large font. */
const maxShortTitle = 22;

/** @param {Status} status @param {boolean} isOutage */
function whatWorks(status, isOutage) {
  const { members } = status.cluster;
  const serving = members.filter(isServing);
  const held = status.floating.find((floating) => floating.holder_id || floating.holder_address);
  if (serving.length === 0) return "No Pi is in service.";
  if (!held && status.floating.length > 0) return "Your site answers at the Pis' own addresses.";
  if (isOutage) return `Visitors are affected. ${format.count(serving.length, "Pi is", "Pis are")} in service.`;
  const place = held ? ` at ${held.address}` : "";
  if (serving.length === 1) return `Your site is up${place}. ${serving[0].name} serves it alone, so no other Pi could take over.`;
  const who = serving.length < members.length ? `${serving.length} of ${members.length}` : serving.length === 2 ? "both" : `all ${serving.length}`;
  return `Your site is up${place}, on ${who} Pis.`;
}

/** For a takeover by a node whose status has no conditions. Its own pages can judge that status. */
const olderNode = () =>
  verdict({ tone: "neutral", title: "Reload this page.", text: "A Pi with an older version answers now.", actions: row(button("Reload", { onclick: () => location.reload() })) });

/** @param {AbortSignal} signal */
export function summary(signal) {
  const root = h("div", { class: "stack" });
  let previous = "";

  /** @param {Status} status */
  function render(status) {
    if (!status.conditions) return update(root, olderNode());
    const [first, ...others] = activeConditions().filter(({ severity }) => severity !== "advice");
    const advice = activeConditions().filter(({ severity }) => severity === "advice");
    const dismissed = status.conditions.filter((condition) => condition.dismissed);
    const [title, text] = [`${first?.title ?? "All is well"}.`, whatWorks(status, first?.severity === "outage")];
    if (previous && previous !== title) announce(`${title} ${text}`);
    previous = title;
    const isNew = session.isAdmin && status.site.number === undefined;
    const buttons = first
      ? session.isAdmin && fixButton(first, status, { kind: "primary" })
      : [button("Open your site", { href: liveURL(), icon: "external" }), isNew && button("Publish your own", { href: "#/start", kind: "primary" })];
    const actions = h("div", { class: "row", key: title }, buttons);
    const isFolded = others.length > 2;
    update(
      root,
      verdict(
        { tone: first ? toneOf(first) : "good", code: first?.code, title, isLong: title.length > maxShortTitle, text, detail: first && explanation(first), actions },
        isFolded && details(format.count(others.length, "more problem"), conditionList(others, status)),
        conditionList(isFolded ? advice : [...others, ...advice], status),
        dismissed.length > 0 && h("div", { key: "dismissed" }, details("Dismissed advice", conditionList(dismissed, status))),
      ),
      addressCard(status.addresses),
    );
  }

  update(root, loadingState());
  subscribe("status", render, signal);
  return root;
}
