// Pages that need a name and a password, and their users.
import { api } from "../../api.js";
import { badge, button, card, emptyState, field, formDialog, h, row, update } from "../../ui/index.js";
import { entryPath } from "./entries.js";
import { reportSaved, saveSettings } from "./save.js";
import { settingAt, settingsView } from "./store.js";

/** @param {string} title @param {{path?: string, user?: string}} known */
function setPassword(title, known) {
  /** @param {import("../../ui/form.js").Values} values */
  const onsubmit = async (values) => reportSaved(await api.put("/api/private-pages/users", { ...values, ...known }, { retry: true }));
  return formDialog(
    { title, submit: "Save", onsubmit },
    !known.path && field("Path", { name: "path", required: true, placeholder: "/family", hint: "This path and everything below it. / is the whole site." }),
    !known.user && field("User name", { name: "user", required: true }),
    field("Password", { name: "password", type: "password", required: true, autocomplete: "new-password", hint: "At least 8 characters. Only its hash is stored." }),
  );
}

/** @param {string} path @param {string[]} users */
function area(path, users) {
  /** @param {string} title @param {string} submit @param {string} [suffix] */
  const remove = (title, submit, suffix = "") => saveSettings({ edits: [{ path: entryPath("protect", path) + suffix }] }, { title, submit, danger: true });
  /** @param {string} user */
  const item = (user) =>
    h(
      "li",
      { key: user },
      row(
        h("span", { class: "grow" }, user),
        button("Change password", { small: true, label: `Change password of ${user}`, onclick: () => setPassword(`New password for ${user}`, { path, user }) }),
        users.length > 1 &&
          button(`Remove ${user}`, { small: true, icon: "trash", iconOnly: true, kind: "quiet", onclick: () => remove(`Remove ${user}?`, "Remove", `.users.${JSON.stringify(user)}`) }),
      ),
    );
  const actions = [
    button("Add user", { small: true, icon: "plus", label: `Add user to ${path}`, onclick: () => setPassword(`New user for ${path}`, { path }) }),
    button("Make public", { small: true, label: `Make public: ${path}`, onclick: () => remove(`Make ${path} public?`, "Make public") }),
  ];
  return card({ title: path, level: 3, key: path, actions }, users.length > 0 ? h("ul", { class: "plain-list items" }, users.map(item)) : row(badge("Nobody can open it", "warn")));
}

/** @param {import("../../router.js").Page} page */
export function show({ root, signal }) {
  const view = settingsView(signal, (table) => {
    const areas = Object.entries(settingAt(table, "protect")?.value ?? {}).sort(([a], [b]) => a.localeCompare(b));
    const actions = button("Protect a path", { kind: "primary", icon: "plus", onclick: () => setPassword("Protect a path", {}) });
    return [
      card(
        { title: "Private pages", icon: "lock", text: "Visitors need a name and a password for these paths.", actions },
        areas.length === 0 && emptyState({ icon: "eye", title: "All pages are public", text: "Protect a path to keep photos or drafts for your family." }),
      ),
      areas.map(([path, { users }]) => area(path, Object.keys(users).sort())),
    ];
  });
  update(root, view.element);
}
