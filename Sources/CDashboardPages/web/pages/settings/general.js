// All settings of the table as one form, with a search.
import { button, card, emptyState, field, h, update } from "../../ui/index.js";
import { helpText, labelOf } from "./control.js";
import { editEntry, entryItems } from "./entries.js";
import { settingsEditor } from "./form.js";

/** @typedef {import("./store.js").Setting} Setting */

/**
 * The sections that come first, with their titles. The others follow in the order of the table.
 * @type {Record<string, string>}
 */
const titles = {
  site: "Main site",
  sites: "Other sites",
  app: "Apps",
  service: "Services",
  source: "Sources",
  mirror: "Mirrors",
  floating: "Floating address",
  http: "Web server",
  https: "HTTPS",
};
/**
 * Repeated sections that have a page of their own.
 * @type {Record<string, [string, string]>}
 */
const ownPages = { protect: ["private", "Private pages"], tunnel: ["tunnels", "Tunnels"], alert: ["alerts", "Alerts"] };

/** @param {Setting} setting */
const sectionOf = (setting) => setting.path.split(".")[0];
/** @param {string} section */
const titleOf = (section) => titles[section] ?? ownPages[section]?.[1] ?? { alerts: "Heartbeat and timing of alerts", backup: "Nightly backup", update: "Updates" }[section] ?? labelOf(section);

/** @param {import("../../router.js").Page} page */
export function show({ root, query, signal }) {
  const filter = { text: query.get("search") ?? "", changed: false, perNode: false };

  /** @param {Setting} setting */
  function matches(setting) {
    const words = filter.text.toLowerCase().split(/\s+/).filter(Boolean);
    const text = [setting.path, labelOf(setting.key), titleOf(sectionOf(setting)), setting.help, setting.fields?.map(({ key }) => key)].join(" ").toLowerCase();
    if (filter.changed && setting.is_default) return false;
    return words.length > 0 ? words.every((word) => text.includes(word)) : filter.perNode || !setting.per_node;
  }

  const editor = settingsEditor({
    signal,
    isLong: true,
    layout(table, controls) {
      const shown = table.settings.filter(matches);
      const cards = [...new Set([...Object.keys(titles), ...shown.map(sectionOf)])].map((section) => {
        const settings = shown.filter((setting) => sectionOf(setting) === section);
        const options = { title: titleOf(section), key: section };
        if (settings[0]?.type !== "sections") return settings.length > 0 && card(options, controls(settings));
        const [page, entry] = [ownPages[section]?.[0], { section, noun: section.replace(/s$/, "") }];
        const actions = page ? button("Open", { href: `#/settings/${page}`, label: `Open ${options.title}` }) : button(`Add ${entry.noun}`, { icon: "plus", onclick: () => editEntry(entry) });
        return card({ ...options, text: helpText(settings[0].help), actions }, !page && entryItems(table, entry));
      });
      return shown.length > 0 ? cards : card({}, emptyState({ icon: "search", title: "No setting matches", text: "Try another word." }));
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
      field("Search", { type: "search", value: filter.text, placeholder: "port, timeout, floating…", oninput: setFilter("text") }),
      field("Only changed", { type: "checkbox", oninput: setFilter("changed") }),
      field("Also this node's own", { type: "checkbox", oninput: setFilter("perNode") }),
    ),
    editor.element,
  );
}
