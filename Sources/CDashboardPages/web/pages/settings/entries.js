// The entries of a repeated section, such as [[app]], with dialogs that add, edit and remove them.
import { APIError } from "../../api.js";
import { button, confirmDialog, details, dialog, form, h, keep, row, segmented, update } from "../../ui/index.js";
import { control, showProblems, toText, toValue } from "./control.js";
import { saveSettings } from "./save.js";
import { loadSettings, settingAt } from "./store.js";

/** @typedef {import("./store.js").Field} Field */
/** @typedef {import("../../ui/dom.js").Child} Child */
/** @typedef {Record<string, any>} Entry */
/**
 * @typedef {object} Options
 * @property {string} section
 * @property {string} noun what one entry is called
 * @property {(key: string, values: Entry) => boolean} [shows] whether a field applies, given the others
 * @property {(entry: Entry, name: string) => Child} [summary]
 * @property {(name: string, entry: Entry) => Child} [actions] more buttons
 * @property {Child} [empty]
 * @property {Entry} [initial] what a new entry starts with, instead of the defaults
 * @property {[string[], string[]]} [keys] the open and the folded fields, of which the first is required; the others keep their values
 * @property {[Entry, string][]} [presets] values that one click fills in, with their labels
 * @property {string} [title] of the dialog for a new entry
 * @property {string} [text] above the fields
 * @property {(name: string, texts: Record<string, string>) => unknown} [onsaved]
 */

/** A site has its name in its header instead of a field. */
const hostField = /** @type {Field} */ ({ key: "host", type: "string", required: true, help: "the site's name: `blog.example.org`" });
/** More fields than this are folded. */
const maxOpenFields = 7;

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
export async function editEntry({ section, noun, shows = () => true, initial = {}, keys, presets, title, text, onsaved }, name) {
  const table = await loadSettings();
  const setting = settingAt(table, section);
  const [fields, identity, entries] = [setting?.fields ?? [], setting?.identity ?? hostField.key, setting?.value ?? {}];
  const all = fields.some((field) => field.key === identity) ? fields : [hostField, ...fields];
  const entry = name ? { ...entries[name], [identity]: name } : initial;
  /** @type {Record<string, string>} */
  const texts = Object.fromEntries(all.map((field) => [field.key, toText(field, entry[field.key] ?? field.default)]));
  /** @type {number | undefined} */
  let revision = table.revision;
  const body = keep(h("div", { class: "stack" }));
  /** A new value replaces the controls, and with them what was typed. */
  let generation = 0;

  /** @param {Field} field */
  function controlOf(field) {
    const { key } = field;
    /** @param {string} text */
    function ontext(text) {
      texts[key] = text;
      if (field.choices || presets) render();
    }
    const required = field.required || key === identity || key === keys?.[0][0];
    return control({ ...field, required }, { name: key, key: `${key} ${generation}`, text: texts[key], disabled: Boolean(name) && key === identity, ontext });
  }

  /** @param {Entry | undefined} preset */
  function fillIn(preset) {
    Object.assign(texts, preset);
    generation++;
    render();
  }

  function render() {
    const shown = all.filter((field) => shows(field.key, texts));
    const [open, folded] = keys?.map((part) => part.flatMap((key) => shown.filter((field) => field.key === key))) ?? [shown.slice(0, maxOpenFields), shown.slice(maxOpenFields)];
    /** @param {Field[]} part */
    const list = (part) => h("div", { class: "setting-list" }, part.map(controlOf));
    const chosen = presets?.find(([values]) => Object.keys(values).every((key) => values[key] === texts[key]))?.[0];
    update(body, text && h("p", { class: "quiet" }, text), presets && segmented("Presets", presets, chosen, fillIn), list(open), folded.length > 0 && details("More", list(folded)));
  }

  /** @param {HTMLFormElement} element */
  async function save(element) {
    const target = name ?? texts[identity].trim();
    if (!name && Object.keys(entries).includes(target)) throw new Error(`There is already one called ${target}. Edit it, or choose another name.`);
    /** @type {Entry} */
    const value = {};
    for (const field of all.filter(({ key }) => key !== identity)) {
      const typed = shows(field.key, texts) ? toValue(field, texts[field.key]) : undefined;
      value[field.key] = typed ?? emptyValue(field, entry[field.key]);
    }
    showProblems(element);
    try {
      return (await saveSettings({ edits: [{ path: entryPath(section, target), value }], revision })) && target;
    } catch (error) {
      if (error instanceof APIError && error.code === "conflict") revision = undefined;
      showProblems(element, error, (path) => path.split(".").at(-1) ?? "");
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
