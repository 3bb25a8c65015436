// Pages that need a name and a password, and their users.
import { APIError, api } from "../../api.js";
import { pathOf } from "../../pasted.js";
import { latest, subscribe } from "../../stream.js";
import { badge, button, card, confirmDialog, emptyState, field, formDialog, h, row, update } from "../../ui/index.js";
import { releaseName } from "../sites/releases.js";
import { entryPath } from "./entries.js";
import { showProblems } from "./problems.js";
import { reportSaved, saveSettings } from "./save.js";
import { settingAt, settingsView } from "./store.js";

/** @type {typeof field} */
const question = (label, props) => h("div", { class: "setting" }, field(label, props), h("p", { class: "problem", role: "alert" }));

/**
 * Assigns an error to a control. This route names the setting only in its message.
 * @param {unknown} error
 */
function withField(error) {
  if (!(error instanceof APIError)) return error;
  const [, key, message = error.message] = /^(.*?protect.*?): ((?:must|can't|has|is) .*)$/s.exec(error.message) ?? [];
  const path = error.code === "invalid_password" ? "password" : key && (message.startsWith("has a name") || /[. ]users\b/.test(key) ? "user" : "path");
  return Object.assign(error, path && { body: { error: { fields: [{ path, message }] } } });
}

/** @param {string} title @param {{path?: string, user?: string}} known */
function setPassword(title, known) {
  const fields = h(
    "div",
    { class: "stack" },
    !known.path && question("Which pages should be private?", { name: "path", required: true, placeholder: "/family", hint: "A path, or a page's address. It covers everything below that path, on all your sites. / covers all pages." }),
    !known.user && question("Who may see them?", { name: "user", required: true, hint: "The user name that they will type." }),
    question("With which password?", { name: "password", type: "password", required: true, autocomplete: "new-password", hint: "At least 8 characters. Nobody can look it up later." }),
  );
  /** @param {import("../../ui/form.js").Values} values */
  async function onsubmit(values) {
    try {
      reportSaved(await api.put("/api/private-pages/users", { ...values, path: pathOf(values.path ?? ""), ...known }, { retry: true }));
    } catch (error) {
      showProblems(fields, withField(error));
      // Keeps the dialog open without a second message.
      throw new DOMException("Shown at the field", "AbortError");
    }
  }
  return formDialog({ title, submit: "Save", onsubmit }, fields);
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

/** The closed paths of each release, once for all its numbers. */
function closedPages() {
  /** @type {import("../../types.js").Status | undefined} */
  const status = latest("status");
  /** @type {{name?: string, releases: import("../../upload/progress.js").Release[]}[]} */
  const sites = [{ releases: status?.site.releases ?? [] }, ...(status?.site.hosts ?? [])];
  return sites.flatMap(({ name: site, releases }) =>
    releases
      .filter((release) => release === releases.find((other) => other.release === release.release))
      .flatMap((release) => (release.closed_paths ?? []).map((path) => ({ site, release, path }))),
  );
}

/** @param {ReturnType<typeof closedPages>[number]} closed */
function closedItem({ site, release, path }) {
  const name = `${path} in ${releaseName(release).toLowerCase()}${site ? ` of ${site}` : ""}`;
  const action = async () => reportSaved(await api.post(`/api/site/releases/${release.release}/open`, undefined, { query: { site, path } }));
  const open = () => confirmDialog({ title: `Make ${name} public?`, text: "Everybody can see these pages while this release is live.", confirm: "Make public", danger: true, action });
  return h(
    "li",
    { key: name },
    row(
      h("span", { class: "grow" }, name),
      release.current && badge("Live", "warn"),
      button("Add user", { small: true, icon: "plus", label: `Add user to ${name}`, onclick: () => setPassword(`New user for ${path}`, { path }) }),
      button("Make public", { small: true, label: `Make public: ${name}`, onclick: open }),
    ),
  );
}

/** @param {import("../../router.js").Page} page */
export function show({ root, signal }) {
  const view = settingsView(signal, (table) => {
    const areas = Object.entries(settingAt(table, "protect")?.value ?? {}).sort(([a], [b]) => a.localeCompare(b));
    const actions = button("Protect a path", { kind: "primary", icon: "plus", onclick: () => setPassword("Protect a path", {}) });
    const closed = closedPages();
    return [
      card(
        { title: "Private pages", icon: "lock", text: "Visitors need a name and a password for these paths.", actions },
        areas.length === 0 && !closed.some(({ release }) => release.current) && emptyState({ icon: "eye", title: "All pages are public", text: "Protect a path to keep photos or drafts for your family." }),
      ),
      areas.map(([path, { users }]) => area(path, Object.keys(users).sort())),
      closed.length > 0 &&
        card(
          { title: "Closed pages", key: "closed", icon: "lock", text: "These paths were private, so nobody can open them in these releases." },
          h("ul", { class: "plain-list items" }, closed.map(closedItem)),
        ),
    ];
  });
  subscribe("status", view.render, signal);
  update(root, view.element);
}
