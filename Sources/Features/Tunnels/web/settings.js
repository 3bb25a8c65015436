// Tunnels, and their connectors on each node.
import { api } from "../../api.js";
import { editEntry } from "../../pages/settings/entries.js";
import { unusedPort } from "../../pages/settings/entry-forms.js";
import { settingAt } from "../../pages/settings/store.js";
import { latest, subscribe } from "../../stream.js";
import { badge, button, card, confirmDialog, copyable, details, emptyState, facts, field, formDialog, h, loadingState, notice, row, toast, update } from "../../ui/index.js";

/** @typedef {import("../../types.js").Tunnel} Tunnel */

/** The name of the tunnel that linked homes don't get. */
export const unsharedName = "this-home";

/** @type {Record<string, string>} */
const states = {
  failed: "ended, starts again",
  no_program: "no program",
  no_unit: "not started by systemd",
  port_in_use: "port in use",
  absent: "none",
};

/** @param {import("../../pages/settings/store.js").Settings} table @returns {number} the default */
const tunnelPort = (table) => settingAt(table, "tunnel")?.fields?.find(({ key }) => key === "port")?.default;

/** @type {import("../../pages/settings/entries.js").Options} */
const entry = {
  section: "tunnel",
  noun: "tunnel",
  keys: ({ kind }) => [[kind === "cloudflare" ? "token" : "command"]],
  shows: (key, { kind }) => kind !== "cloudflare" || !["command", "files", "trusted_headers"].includes(key),
  choose: (table) => ({ port: unusedPort(table, tunnelPort(table)) }),
  suggestName: () => "visitors",
};

/** @type {import("../../extensions.js").Section} */
export const section = {
  title: "Tunnels",
  href: "#/settings/tunnels",
  fields: { kind: { choiceLabels: { cloudflare: "Cloudflare" } } },
  // cloudflared also takes the port after its own.
  ports: (table) => Object.values(settingAt(table, "tunnel")?.value ?? {}).flatMap(({ port = tunnelPort(table) }) => [port, port + 1]),
  questions: {
    command: ["Which command opens the tunnel?", "Each Pi runs it. It must stay in the foreground, and send visitors to `localhost:$PORT`", "ssh -N -R 8080:localhost:$PORT tunnel@vps.example.org"],
    "token cloudflare": ["What is the tunnel's token?", "You can paste the whole command that Cloudflare shows"],
    files: ["Files that it needs"],
    port: ["Port on the Pis"],
  },
};

/** @param {string} name */
const pathOf = (name) => `/api/tunnels/${encodeURIComponent(name)}`;
const downloadFolderField = () => field("Download cloudflared from", { name: "from", inputmode: "url", hint: "The URL of a folder. Default: Cloudflare's latest release at GitHub." });

/** Asks for a Cloudflare token, and resolves to whether a tunnel was added. */
export function addTunnel() {
  /** @param {import("../../ui/form.js").Values} values */
  async function onsubmit({ name, token, from }) {
    const { port } = await api.put(pathOf(name), { token, from: from || undefined }, { timeout: 0 });
    toast(`In Cloudflare's dashboard, give the tunnel a public hostname with the service http://localhost:${port}`);
  }
  const replaces = latest("status")?.tunnels?.some((/** @type {Tunnel} */ { name }) => name === "cloudflare");
  return formDialog(
    { title: "Add a Cloudflare tunnel", submit: "Add", onsubmit },
    h("p", { class: "quiet" }, "Create a tunnel in Cloudflare's dashboard first. This node downloads cloudflared for all nodes, which can take some minutes."),
    field("What is the tunnel's token?", { name: "token", type: "password", required: true, hint: "You can paste the whole command that Cloudflare shows." }),
    replaces && notice("warn", "This replaces your tunnel “cloudflare”. To keep both, choose another name under More."),
    details("More", field("Name", { name: "name", required: true, value: "cloudflare", hint: "A tunnel with this name is replaced." }), downloadFolderField()),
  );
}

/** @param {string} name */
const updateProgram = (name) =>
  formDialog(
    { title: "Update cloudflared", submit: "Update", onsubmit: ({ from }) => api.post(`${pathOf(name)}/update`, { from: from || undefined }, { timeout: 0 }) },
    h("p", { class: "quiet" }, "The nodes change to the latest release one after the other. If it doesn't connect on the first, the others keep theirs."),
    details("More", downloadFolderField()),
  );

/** @param {string} name */
const remove = (name) =>
  confirmDialog({
    title: `Remove ${name}?`,
    text: "No more visitors come through it. Its token stays valid, so delete the tunnel at its provider, too.",
    confirm: "Remove",
    danger: true,
    action: () => api.delete(pathOf(name)),
  });

/** @param {Tunnel} tunnel */
function tunnelCard({ name, kind, port, connectors }) {
  const isCloudflare = kind === "cloudflare";
  /** @param {import("../../types.js").Connector} connector */
  function state(connector) {
    // Only cloudflared tells whether it has a connection.
    const text = connector.state === "connected" && !isCloudflare ? "running" : (states[connector.state] ?? connector.state);
    const tone = connector.state === "connected" ? "good" : connector.needs_attention ? "bad" : "warn";
    return badge(text + (connector.update === "waiting" ? ", waits to restart" : ""), tone);
  }
  const actions = [
    button("Log", { small: true, label: `Log of ${name}`, href: `#/events?tab=logs&tunnel=${encodeURIComponent(name)}` }),
    isCloudflare && button("Update", { small: true, label: `Update ${name}`, onclick: () => updateProgram(name) }),
    button("Edit", { small: true, label: `Edit ${name}`, onclick: () => editEntry(entry, name) }),
    button(`Remove ${name}`, { small: true, icon: "trash", iconOnly: true, kind: "quiet", onclick: () => remove(name) }),
  ];
  return card(
    { title: name, level: 3, key: name, text: (isCloudflare ? "Cloudflare" : "A command of your own") + (name === unsharedName ? ". Linked homes don't get it." : ""), actions },
    row(h("span", { class: "quiet" }, "It must send visitors to"), copyable(`http://localhost:${port}`, "the service")),
    facts(connectors.map((connector) => [connector.name, state(connector)])),
  );
}

/** @param {import("../../router.js").Page} page */
export function show({ root, signal }) {
  const actions = () => [button("Add Cloudflare", { kind: "primary", icon: "plus", onclick: addTunnel }), button("Add another kind", { onclick: () => editEntry(entry) })];
  const options = { title: "Tunnels", icon: /** @type {const} */ ("tunnel"), text: "They bring visitors from the Internet without an open port." };
  /** @param {{tunnels?: Tunnel[]}} status */
  const render = ({ tunnels = [] }) =>
    update(
      root,
      card({ ...options, actions: actions() }, tunnels.length === 0 && emptyState({ icon: "tunnel", title: "No tunnel", text: "You need one if your router can't forward ports, or you'd rather not." })),
      tunnels.map(tunnelCard),
    );
  update(root, card(options, loadingState()));
  subscribe("status", render, signal);
}
