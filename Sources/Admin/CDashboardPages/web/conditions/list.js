// Lists of conditions, for the Overview and for the top of each other page.
import { advice } from "../advice.js";
import { api } from "../api.js";
import { session } from "../session.js";
import { subscribe } from "../stream.js";
import { button, confirmDialog, format, h, icon, row, toast, toneIcons, update } from "../ui/index.js";
import { fixButton } from "./fix.js";
import { activeConditions, belongsTo, toneOf } from "./state.js";

/** @typedef {import("../types.js").Condition} Condition */
/** @typedef {import("../types.js").Status} Status */

/**
 * The details, and since when the answering node has known of the condition.
 * @param {Condition} condition
 */
export const explanation = ({ details, since_seconds: age }) => [advice(details), " ", h("span", { class: "quiet nowrap" }, `Noticed ${format.ago(age)}.`)];

/** @param {Condition} condition */
function dismissButton({ code, title, dismissed }) {
  const [path, text] = [`/api/dismissed/${encodeURIComponent(code)}`, dismissed ? "Show again" : "Dismiss"];
  const onclick = async () => toast((await (dismissed ? api.delete(path) : api.put(path))).message);
  return button(text, { small: true, kind: "quiet", label: `${text}: ${title}`, onclick });
}

function giveUpButton() {
  const text = "Your apps go on without the state that is missing, on all Pis. The backups that have it then expire like any other.";
  const action = async () => toast((await api.put("/api/dismissed/app_state_lost")).message);
  const onclick = () => confirmDialog({ title: "Give up the missing state?", text, confirm: "Give it up", danger: true, action });
  return button("Give it up", { small: true, kind: "quiet", onclick });
}

/** @param {Condition[]} conditions @param {Status} status @param {string} [current] the fragment that is shown */
export function conditionList(conditions, status, current) {
  /** @param {Condition} condition */
  const item = (condition) =>
    h(
      "li",
      { class: toneOf(condition), key: `${condition.code} ${condition.subject}`, "data-code": condition.code },
      icon(toneIcons[toneOf(condition)]),
      h("div", { class: "grow" }, h("strong", null, `${condition.title}. `), h("p", null, explanation(condition))),
      session.isAdmin && row(fixButton(condition, status, { small: true }, current), condition.code === "app_state_lost" ? giveUpButton() : condition.severity === "advice" && dismissButton(condition)),
    );
  return conditions.length > 0 && h("ul", { class: "plain-list problems" }, conditions.map(item));
}

/**
 * An element that shows the conditions of a page until `signal` aborts.
 * @param {string} fragment @param {AbortSignal} signal
 */
export function pageConditions(fragment, signal) {
  const element = h("div", { class: "page-conditions" });
  /** @param {Status} status */
  const render = (status) => update(element, conditionList(activeConditions().filter((each) => belongsTo(each, status, fragment)), status, fragment));
  subscribe("status", render, signal);
  return element;
}
