// Tokens for scripts and CI. A token's secret is shown once.
import { api } from "../../api.js";
import { latest } from "../../stream.js";
import { button, card, confirmDialog, copyable, dialog, emptyState, field, format, formDialog, h, load, notice, table, toast, update } from "../../ui/index.js";
import { unusedName } from "./entries.js";

/** @typedef {{name: string, time?: number, scope: string}} Token */

/** @param {string} scope */
function describe(scope) {
  const [kind, name] = scope.split(":");
  if (name) return `Publish the ${kind} ${name}`;
  return { sites: "Publish all sites", site: "Publish the main site", read: "Read the statistics", admin: "Everything" }[kind] ?? scope;
}

async function create() {
  const status = latest("status");
  /** @param {string} kind @param {{name: string}[]} items */
  const named = (kind, items = []) => items.map(({ name }) => `${kind}:${name}`);
  const scopes = ["site", ...named("site", status?.site?.hosts), "sites", ...named("app", status?.apps), "read", "admin"];
  let [token, message] = ["", ""];
  /** @param {import("../../ui/form.js").Values} values */
  async function onsubmit({ name, scope }) {
    const { tokens } = await api.get("/api/tokens");
    ({ token, message } = await api.post("/api/tokens", { scope, name: name.trim() || unusedName(["read", "admin"].includes(scope) ? scope : "publish", tokens) }));
  }
  await formDialog(
    { title: "New token", submit: "Create", onsubmit },
    field("What may it do?", { name: "scope", options: scopes.map((scope) => [scope, describe(scope)]) }),
    field("Who will use it?", { name: "name", placeholder: "github", hint: "Its releases show this name. Leave it empty, and Bramble chooses one." }),
  );
  if (!token) return;
  await dialog({ title: "Your new token" }, (close) => [
    copyable(token, "the token"),
    h("p", { class: "quiet" }, format.sentence(message)),
    notice("warn", "Copy it now. It isn't stored, so nobody can show it again."),
    button("Done", { kind: "primary", onclick: () => close() }),
  ]);
}

/** @param {import("../../router.js").Page} page */
export function show({ root, signal }) {
  const content = h("div");
  /** @param {Token} token */
  async function revoke({ name }) {
    const action = async () => toast(format.sentence((await api.delete(`/api/tokens/${encodeURIComponent(name)}`)).message));
    await confirmDialog({ title: `Revoke ${name}?`, text: "It stops working. This can't be undone.", confirm: "Revoke", danger: true, action });
    await reload();
  }
  const reload = load(content, () => api.get("/api/tokens", { signal }), (/** @type {{tokens: Token[]}} */ { tokens }) =>
    table({
      label: "Tokens",
      rows: tokens,
      columns: [
        { title: "Name", cell: (token) => token.name },
        { title: "Rights", cell: (token) => describe(token.scope) },
        { title: "Created", cell: (token) => (token.time ? format.date(token.time) : "") },
        { title: "Actions", kind: "actions", cell: (token) => button("Revoke", { small: true, label: `Revoke ${token.name}`, onclick: () => revoke(token) }) },
      ],
      empty: emptyState({ icon: "key", title: "No tokens", text: "With a token, a script can publish or read the statistics without your password." }),
    }),
  );
  const actions = button("New token", { kind: "primary", icon: "plus", onclick: () => create().then(reload) });
  update(root, card({ title: "Tokens", icon: "key", text: "For scripts and CI. Each may do only what you allow.", actions }, content));
}
