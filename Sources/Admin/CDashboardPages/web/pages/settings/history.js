// The latest changes of the settings, with undo.
import { advice } from "../../advice.js";
import { api } from "../../api.js";
import { badge, button, card, dialog, emptyState, format, h, load, row, update } from "../../ui/index.js";
import { differenceList } from "./differences.js";
import { saveSettings } from "./save.js";
import { watchSettings } from "./store.js";

/**
 * @typedef {object} Change
 * @property {string} id
 * @property {number} [time]
 * @property {string} node
 * @property {string} source
 * @property {import("./differences.js").Difference[]} differences
 * @property {string} [undone]
 * @property {string[]} [public_paths]
 */

/** @param {Change} change */
const origin = ({ source, node }) =>
  ({
    file: `bramble.toml on ${node}`,
    first_file: `first bramble.toml of ${node}`,
    join: `${node} joined, and took the cluster's values`,
    conflict: `a change by ${node} replaced one that was made elsewhere at the same time`,
  })[source] ?? `on ${node}`;

/** @param {string} change @param {string} until */
async function compare(change, until) {
  const { differences } = await api.get("/api/settings/diff", { query: { change, until } });
  dialog({ title: `Since change ${change}`, wide: true }, () => (differences.length > 0 ? differenceList(differences) : h("p", null, "The settings are the same as then.")));
}

/** @param {Change} change @param {Change} newest */
function item(change, newest) {
  const { id, undone } = change;
  const undo = () => saveSettings({ undo: id }, { title: `Undo change ${id}?`, submit: "Undo" });
  return h(
    "li",
    { key: id },
    row(
      h("div", { class: "grow" }, h("strong", null, `Change ${id}`), h("div", { class: "quiet small" }, change.time && `${format.dateTime(change.time)} · `, origin(change))),
      change !== newest && button("Compare", { small: true, kind: "quiet", label: `Compare change ${id} with now`, onclick: () => compare(id, newest.id) }),
      undone ? badge("Undone automatically", "warn") : button("Undo", { small: true, icon: "undo", label: `Undo change ${id}`, onclick: undo }),
    ),
    differenceList(change.differences),
    undone && h("p", { class: "quiet small" }, advice(format.sentence(`On ${undone}`))),
    change.public_paths && h("p", { class: "quiet small" }, `Private on that node, and public now: ${change.public_paths.join(", ")}`),
  );
}

/** @param {import("../../router.js").Page} page */
export function show({ root, signal }) {
  const content = h("div");
  const reload = load(content, () => api.get("/api/settings/history", { signal }), (/** @type {{changes: Change[]}} */ { changes }) =>
    changes.length > 0
      ? h("ol", { class: "plain-list items" }, changes.map((change) => item(change, changes[0])))
      : emptyState({ icon: "clock", title: "No changes yet", text: "Each change of the settings appears here, and can be undone." }),
  );
  watchSettings((table) => table && reload(), signal);
  update(root, card({ title: "History", icon: "clock", text: "The last 100 changes, newest first. An undo is a new change." }, content));
}
