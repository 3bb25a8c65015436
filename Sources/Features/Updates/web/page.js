// Updates of the cards' system: how far each Pi is, the box that takes a bundle, blocked versions and the settings.
import { advice } from "../../advice.js";
import { api } from "../../api.js";
import { isReported } from "../../conditions/state.js";
import { message } from "../../pages/deploy/parts.js";
import { select, settingsEditor } from "../../pages/settings/form.js";
import { session } from "../../session.js";
import { latest, subscribe } from "../../stream.js";
import { announce, badge, button, card, confirmDialog, emptyState, field, format, h, keep, loadingState, meter, pageHeader, table, update, verdict } from "../../ui/index.js";
import { bundleBox, watchDrops } from "./bundle.js";
import { isActive, phases, titleOf } from "./state.js";

/** @typedef {import("./state.js").Update} Update */
/** @typedef {import("../../ui/layout.js").Tone} Tone */

const cancel = () =>
  confirmDialog({
    title: "Stop the update?",
    text: "Pis that are done keep the new system. The others keep the one that they had.",
    confirm: "Stop",
    danger: true,
    action: () => api.post("/api/update/cancel"),
  });

const rollBack = () =>
  confirmDialog({
    title: "Go back to the previous system?",
    text: "One Pi after the other restarts into its other slot. The version that they leave is blocked. Your sites and settings stay as they are.",
    confirm: "Roll back",
    danger: true,
    action: () => api.post("/api/update/rollback"),
  });

/** @param {Update} status */
function actions(status) {
  const { state, available, nodes, blocked } = status;
  if (isActive(status)) {
    const proceed = state === "asking" && button("Continue anyway", { kind: "primary", onclick: () => api.post("/api/update/continue") });
    return [proceed, button("Cancel the update", { onclick: cancel })];
  }
  const canRollBack = nodes.some(({ other }) => other && !blocked.some(({ version }) => version === other));
  return [
    state === "failed" && button("Cancel the update", { onclick: () => api.post("/api/update/cancel") }),
    available && button("Install it", { kind: "primary", icon: "download", onclick: () => api.post("/api/update", {}) }),
    canRollBack && button("Roll back", { icon: "undo", onclick: rollBack }),
  ];
}

/** @param {Update} status */
function summary(status) {
  const { state, available, download } = status;
  const offer = available && `Version ${available} is available.`;
  /** @type {Record<string, [Tone, string | undefined]>} */
  const looks = {
    idle: [offer ? "accent" : "good", offer],
    done: [offer ? "accent" : "good", offer],
    cancelled: ["neutral", offer],
    failed: ["warn", offer],
    downloading: ["accent", download && [download.bytes, download.total ?? []].flat().map(format.bytes).join(" of ")],
    asking: ["warn", undefined],
  };
  const [tone, text] = looks[state] ?? ["accent", "Don't unplug the Pis. You can close this page."];
  const buttons = session.isAdmin && h("div", { class: "row", key: state }, actions(status));
  return verdict(
    { tone, icon: tone === "accent" ? "download" : undefined, title: titleOf(status), text: [!isReported("update") && status.message && [advice(status.message), " "], text], actions: buttons },
    download?.total ? meter(download.bytes / download.total, { label: "Download", progress: true }) : null,
    !isReported("update_feed") && message("warn", status.feed_problem),
  );
}

/** @param {Update} status */
function nodeTable(status) {
  /** @param {import("./state.js").Node} node */
  function progress({ name, phase, percent, detail }) {
    const [text, tone] = phases[phase] ?? phases.unknown;
    return h(
      "div",
      { class: "update-phase" },
      badge([tone === "accent" && h("span", { class: "spinner" }), text, percent !== undefined && `, ${format.percent(percent / 100)}`], tone),
      percent !== undefined && meter(percent / 100, { label: `Progress of ${name}`, progress: true }),
      detail && !status.message?.includes(detail) && h("p", { class: "quiet small" }, advice(detail)),
    );
  }
  return table({
    label: "Systems",
    rows: status.nodes,
    key: ({ id }) => id,
    columns: [
      { title: "Pi", cell: ({ name }) => h("strong", null, name) },
      { title: "System", cell: ({ version }) => version ?? "None" },
      { title: "Other slot", cell: ({ other }) => other ?? "None" },
      { title: "State", cell: progress },
    ],
  });
}

/** @param {Update} status */
const blockedCard = (status) =>
  card(
    { key: "blocked", title: "Blocked versions", text: "No Pi installs these. A later version installs as usual." },
    table({
      label: "Blocked versions",
      rows: status.blocked,
      key: ({ version }) => version,
      columns: [
        { title: "Version", cell: ({ version }) => h("strong", null, version) },
        { title: "Why", cell: ({ reason }) => h("span", null, advice(reason)) },
      ],
    }),
    session.isAdmin && !isActive(status) && field("Allow a blocked version", { name: "retry", type: "checkbox", hint: "Switch it on before you drop the file, for example if a power cut was the cause." }),
  );

const withoutSlots = () => advice("A Pi with the package gets its updates from apt: `sudo apt update && sudo apt upgrade`. A card with only one system needs to be flashed once more.");

/** @type {import("../../extensions.js").Section} */
export const section = {
  title: "Updates",
  synonyms: "upgrade",
  questions: {
    from: ["Where are new versions announced?"],
    install: ["Install them without asking"],
    window: ["Time of day for that"],
  },
};

/** @param {import("../../router.js").Page} page */
export function show({ root, signal }) {
  const header = pageHeader("Updates", { text: "The Pis update one after the other, and check each other. A Pi that fails goes back by itself." });
  const editor = session.isAdmin && settingsEditor({ signal, layout: (settings, controls) => controls(select(settings, ["update.from", "update.install"]), select(settings, ["update.*"])) });
  const settings = editor && keep(card({ key: "settings", icon: "clock", title: "Every day", text: "The Pis can look for a new version, and tell you or install it." }, editor.element));
  let title = "";
  function render() {
    /** @type {Update | undefined} */
    const status = latest("status")?.update;
    if (!status) {
      return update(root, header, latest("status") ? emptyState({ icon: "card", title: "No Pi has two system slots", text: withoutSlots() }) : loadingState());
    }
    if (title && title !== titleOf(status)) announce(titleOf(status));
    title = titleOf(status);
    const hasOthers = status.nodes.some(({ phase }) => phase === "unsupported");
    update(
      root,
      header,
      summary(status),
      card({ key: "nodes", title: "Systems", text: hasOthers && withoutSlots() }, nodeTable(status)),
      session.isAdmin && bundleBox(isActive(status)),
      status.blocked.length > 0 && blockedCard(status),
      settings,
    );
  }
  render();
  watchDrops(render, signal);
  subscribe("status", render, signal);
}
