// All settings of the table as one form, with a search.
import { extensions, featureSections } from "../../extensions.js";
import { button, card, emptyState, field, h, update } from "../../ui/index.js";
import { helpText, labelOf } from "./control.js";
import { editEntry, entryItems } from "./entries.js";
import { entryForms } from "./entry-forms.js";
import { settingsEditor } from "./form.js";
import { withQuestion } from "./questions.js";

/** @typedef {import("./store.js").Setting} Setting */

/**
 * The sections that come first, with their titles. The others follow in the order of the table.
 * @returns {Record<string, string | undefined>}
 */
const titles = () => ({
  site: "Main site",
  sites: "Other sites",
  app: "Apps",
  service: "Services",
  ...Object.fromEntries(Object.entries(featureSections()).filter(([, { form }]) => form).map(([section, { title }]) => [section, title])),
  floating: "Floating address",
  http: "Web server",
  https: "HTTPS",
});
/** What people search for here, although it isn't in the table. */
const otherPages = () => [
  ["passwords", "Passwords", "Change the admin password or the read-only password, with which you sign in."],
  ["tokens", "Tokens", "Let scripts and CI use the API."],
  ["ssh", "SSH keys", "Log in to the Pis from a terminal."],
  ["history", "History", "Undo a change."],
  ["", "Wi-Fi", "WiFi (WLAN, wireless) is set on each card, not here. Enter it in Raspberry Pi Imager when you write the card."],
  ...extensions.flatMap(({ settingsPage: page }) => (page?.text ? [[page.name, page.title, page.text]] : [])),
];
const pageOrder = ["passwords", "tokens", "ssh", "homes", "history", "certificates", ""];
/**
 * Everyday words for sections.
 * @type {Record<string, string>}
 */
const synonyms = { https: "ssl tls domain", sites: "subdomain", floating: "static ip", lights: "led" };

/** @param {Setting} setting */
const sectionOf = (setting) => setting.path.split(".")[0];
/** @param {string} section */
const titleOf = (section) => titles()[section] ?? featureSections()[section]?.title ?? { protect: "Private pages" }[section] ?? labelOf(section);

/** @param {string} section */
const namesOf = (section) => `${titleOf(section)} ${synonyms[section] ?? featureSections()[section]?.synonyms ?? ""}`;

/** @param {Setting} setting */
function searchText(setting) {
  const section = sectionOf(setting);
  const fields = [setting, ...(setting.fields ?? [])].flatMap((field) => [field, withQuestion(field, section)]);
  return [setting.path, namesOf(section), JSON.stringify(setting.value), fields.map(({ key, label, help, choices }) => [key, label, help, choices])].join(" ");
}

/** @param {import("../../router.js").Page} page */
export function show({ root, query, signal }) {
  const filter = { text: query.get("search") ?? "", changed: false, perNode: false };

  const words = () => filter.text.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? [];
  /**
   * A plural also finds the singular.
   * @param {string} text
   */
  const isFound = (text) => words().every((word) => text.toLowerCase().includes(word.replace(/(?<=...)(?<!http)s$/, "")));

  /** @param {Setting} setting */
  function matches(setting) {
    if (filter.changed && setting.is_default) return false;
    return words().length > 0 ? isFound(searchText(setting)) : filter.perNode || !setting.per_node;
  }

  const editor = settingsEditor({
    signal,
    isLong: true,
    layout(table, controls) {
      const exact = table.settings.filter(({ path }) => path.includes(".") && path === filter.text.trim());
      const shown = (exact.length > 0 ? exact : table.settings).filter(matches);
      const sections = [...Object.keys(titles()), ...shown.map(sectionOf)];
      const named = sections.filter((section) => isFound(namesOf(section)));
      const cards = [...new Set([...named, ...sections])].map((section) => {
        const settings = shown.filter((setting) => sectionOf(setting) === section);
        const options = { title: titleOf(section), key: section };
        if (settings[0]?.type !== "sections") return settings.length > 0 && card(options, controls(settings));
        const feature = featureSections()[section];
        const entry = entryForms[section] ?? feature?.form;
        const href = section === "protect" ? "#/settings/private" : feature?.href;
        const actions = href ? button("Open", { href, label: `Open ${options.title}` }) : entry && button(`Add ${entry.noun}`, { icon: "plus", onclick: () => editEntry(entry) });
        return card({ ...options, text: helpText(settings[0].help), actions }, entry && entryItems(table, entry));
      });
      const links = otherPages()
        .sort(([one], [other]) => pageOrder.indexOf(one) - pageOrder.indexOf(other))
        .filter((page) => words().length > 0 && isFound(page.join(" ")))
        .map(([page, title, text]) => card({ title, text, key: `page ${page}`, actions: page && button("Open", { href: `#/settings/${page}`, label: `Open ${title}` }) }));
      return shown.length + links.length > 0 ? [links, cards] : card({}, emptyState({ icon: "search", title: "No setting matches", text: "Try another word." }));
    },
  });

  /** @param {keyof typeof filter} name @returns {(event: any) => void} */
  const setFilter = (name) => (event) => {
    Object.assign(filter, { [name]: name === "text" ? event.currentTarget.value : event.currentTarget.checked });
    editor.render();
  };
  update(
    root,
    h(
      "div",
      { class: "row search-row", role: "search" },
      field("Search all settings", { type: "search", value: filter.text, placeholder: "password, backup, port…", oninput: setFilter("text") }),
      field("Only changed", { type: "checkbox", oninput: setFilter("changed") }),
      field("Also this node's own", { type: "checkbox", oninput: setFilter("perNode") }),
    ),
    editor.element,
  );
}
