// The entries of a repeated section, such as [[app]], with dialogs that add, edit and remove them.
import { APIError } from "../../api.js";
import { hostOf, slug } from "../../pasted.js";
import { button, confirmDialog, details, dialog, form, h, keep, row, unfold, update } from "../../ui/index.js";
import { control, toText, toValue } from "./control.js";
import { showProblems } from "./problems.js";
import { withQuestion } from "./questions.js";
import { saveSettings } from "./save.js";
import { loadSettings, settingAt } from "./store.js";

/** @typedef {import("./store.js").Field} Field */
/** @typedef {import("../../ui/dom.js").Child} Child */
/** @typedef {Record<string, any>} Entry */
/** @typedef {[open: string[], folded?: string[]]} Keys by default, all others are folded; a field in neither list keeps its value */
/**
 * @typedef {object} Options
 * @property {string} section
 * @property {string} noun what one entry is called
 * @property {(key: string, values: Entry) => boolean} [shows] whether a field applies, given the others
 * @property {(entry: Entry, name: string) => Child} [summary]
 * @property {(name: string, entry: Entry) => Child} [actions] more buttons
 * @property {Child} [empty]
 * @property {Entry} [initial] what a new entry starts with, instead of the defaults
 * @property {(table: import("./store.js").Settings) => Entry} [choose] initial values that depend on the other settings
 * @property {(texts: Record<string, string>, entry: Entry, table: import("./store.js").Settings) => Entry} [derive] values that follow
 *   other fields until the user types in their own. `entry` is what the dialog started with
 * @property {Keys | ((texts: Record<string, string>) => Keys)} keys the first field is required
 * @property {import("./questions.js").Questions} [questions] in place of the section's
 * @property {(texts: Record<string, string>) => string} [suggestName] for a new entry whose name is left empty
 * @property {{keys: string[], join: (entry: Entry) => string, split: (text: string) => Entry}} [combined] fields that share the control of the first
 * @property {string} [title] of the dialog for a new entry
 * @property {string} [text] above the fields
 * @property {(name: string, texts: Record<string, string>) => unknown} [onsaved]
 */

/** A site has its name in its header instead of a field. */
const hostField = /** @type {Field} */ ({ key: "host", type: "string", required: true, help: "the site's name: `blog.example.org`" });
/** Leaves room for a number in the shortest limit, which is 24. */
const maxSuggestedName = 21;

/**
 * A valid name for an entry, made of any text; undefined if nothing of it is left.
 * @param {string} text
 */
export const nameFrom = (text) => slug(text).slice(0, maxSuggestedName).match(/[a-z0-9]+/g)?.join("-");

/** @param {string} section @param {string} name */
export const entryPath = (section, name) => `${section}.${JSON.stringify(name)}`;

/**
 * What to send for an empty control. A missing secret would keep its old value, and an empty list can differ from none.
 * @param {Field} field @param {unknown} old
 */
function emptyValue(field, old) {
  if (field.secret && old) return field.type === "table" ? {} : "";
  return Array.isArray(old) && old.length === 0 ? old : undefined;
}

/**
 * Opens the dialog for an entry, or for a new one without `name`.
 * @param {Options} options @param {string} [name]
 */
export async function editEntry({ section, noun, shows = () => true, initial = {}, choose, derive, keys, questions, suggestName, combined, title, text, onsaved }, name) {
  const table = await loadSettings();
  const setting = settingAt(table, section);
  const [fields, identity, entries] = [setting?.fields ?? [], setting?.identity ?? hostField.key, setting?.value ?? {}];
  /** @param {string} key */
  const controlName = (key) => (combined?.keys.includes(key) ? combined.keys[0] : key);
  const all = (fields.some((field) => field.key === identity) ? fields : [hostField, ...fields]).filter(({ key }) => controlName(key) === key);
  const entry = name ? { ...entries[name], [identity]: name } : { ...choose?.(table), ...initial };
  /** @type {Record<string, string>} */
  const texts = Object.fromEntries(all.map((field) => [field.key, toText(field, entry[field.key] ?? field.default)]));
  if (combined) texts[combined.keys[0]] = combined.join(entry);
  /** @type {number | undefined} */
  let revision = table.revision;
  const typedKeys = new Set();
  const body = keep(h("div", { class: "stack" }));
  const layout = () => (typeof keys === "function" ? keys(texts) : keys);
  const suggestion = () => unusedName(nameFrom(suggestName?.(texts) ?? "") ?? noun, Object.keys(entries).map((name) => ({ name })));

  /** @param {Field} field */
  function controlOf(field) {
    const { key } = field;
    /** @param {string} text */
    function ontext(text) {
      const answered = layout()[0].filter((other) => texts[other]);
      texts[key] = text;
      typedKeys.add(key);
      for (const [other, value] of Object.entries(derive?.(texts, entry, table) ?? {})) if (!typedKeys.has(other)) texts[other] = String(value ?? "");
      render();
      // Another kind may fold a field that still has a value.
      for (const other of answered) body.querySelectorAll(`[name=${other}]`).forEach(unfold);
    }
    const schema = withQuestion(field, section, texts.image?.trim() ? "image" : texts.kind, questions);
    // A bucket's name may be a part of the endpoint.
    schema.required = !(key === "bucket" && texts.endpoint) && (field.required || key === identity || key === layout()[0][0]);
    if (key === combined?.keys[0]) schema.type = "list";
    if (key === identity && suggestName) Object.assign(schema, { required: false, placeholder: suggestion(), help: "what lists and messages call it. It can't be changed later" });
    return control(schema, { name: key, text: texts[key], disabled: Boolean(name) && key === identity, ontext });
  }

  function render() {
    const shown = all.filter((field) => shows(field.key, texts));
    const [first, rest = all.map((field) => field.key).filter((key) => !first.includes(key))] = layout();
    const [open, folded] = [first, rest].map((part) => part.flatMap((key) => shown.filter((field) => field.key === key)));
    /** @param {Field[]} part */
    const list = (part) => h("div", { class: "setting-list" }, part.map(controlOf));
    update(body, text && h("p", { class: "quiet" }, text), list(open), folded.length > 0 && details("More", list(folded)));
  }

  /** @param {HTMLFormElement} element */
  async function save(element) {
    const typedName = texts[identity].trim() || (suggestName ? suggestion() : "");
    const target = name ?? (identity === hostField.key ? hostOf(typedName) : slug(typedName));
    if (!name && Object.keys(entries).includes(target)) throw new Error(`There is already one called ${target}. Edit it, or choose another name.`);
    /** @type {Entry} */
    const value = {};
    for (const field of all.filter(({ key }) => key !== identity)) {
      const typed = shows(field.key, texts) ? toValue(field, texts[field.key]) : undefined;
      value[field.key] = typed ?? emptyValue(field, entry[field.key]);
    }
    showProblems(element);
    if (combined) Object.assign(value, combined.split(texts[combined.keys[0]]));
    try {
      return (await saveSettings({ edits: [{ path: entryPath(section, target), value }], revision }, undefined, element)) && target;
    } catch (error) {
      if (error instanceof APIError && error.code === "conflict") revision = undefined;
      showProblems(element, error, (path) => (path.startsWith(`${section}.`) ? controlName(path.split(".").at(-1) ?? "") : ""));
    }
  }

  render();
  const saved = await dialog({ title: name ? `Edit ${name}` : (title ?? `New ${noun}`), wide: true }, (close) =>
    form({ submit: "Save", actions: button("Cancel", { onclick: () => close() }), onsubmit: (_, element) => save(element).then((target) => target && close(target)) }, body),
  );
  if (saved) await onsaved?.(saved, texts);
}

/**
 * A button that removes an entry, after a question. Without `text`, the question shows the entry's settings.
 * @param {string} section @param {string} name @param {string} [text]
 */
export function removeEntryButton(section, name, text) {
  const [title, change] = [`Remove ${name}?`, { edits: [{ path: entryPath(section, name) }] }];
  const onclick = () =>
    text ? confirmDialog({ title, text, confirm: "Remove", danger: true, action: () => saveSettings(change) }) : saveSettings(change, { title, submit: "Remove", danger: true });
  return button(`Remove ${name}`, { small: true, icon: "trash", iconOnly: true, kind: "quiet", onclick });
}

/**
 * Returns `wanted`, with a number if one of `entries` has that name.
 * @param {string} wanted @param {{name: string}[]} entries
 */
export function unusedName(wanted, entries = []) {
  let name = wanted;
  for (let number = 2; entries.some((entry) => entry.name === name); number++) name = `${wanted}-${number}`;
  return name;
}

/** @param {Entry} entry */
const defaultSummary = (entry) =>
  Object.entries(entry)
    .map(([key, value]) => `${key}: ${typeof value === "object" && !Array.isArray(value) ? Object.keys(value) : value}`)
    .join(" · ");

/**
 * The list with its buttons, for settings that have been loaded.
 * @param {import("./store.js").Settings} table @param {Options} options
 */
export function entryItems(table, options) {
  const { section, summary = defaultSummary, actions, empty } = options;
  const entries = Object.entries(settingAt(table, section)?.value ?? {}).sort(([a], [b]) => a.localeCompare(b));
  const items = entries.map(([name, entry]) =>
    h(
      "li",
      { key: name },
      row(
        h("div", { class: "grow" }, h("strong", null, name), h("div", { class: "quiet small" }, summary(entry, name))),
        row(actions?.(name, entry), button("Edit", { small: true, label: `Edit ${name}`, onclick: () => editEntry(options, name) }), removeEntryButton(section, name)),
      ),
    ),
  );
  return items.length > 0 ? h("ul", { class: "plain-list items" }, items) : empty;
}
