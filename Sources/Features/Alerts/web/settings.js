// The services that get alerts, and the heartbeat.
import { api } from "../../api.js";
import { choiceLabels } from "../../pages/settings/control.js";
import { editEntry, entryItems } from "../../pages/settings/entries.js";
import { entryForms } from "../../pages/settings/entry-forms.js";
import { select, settingsEditor } from "../../pages/settings/form.js";
import { settingsView } from "../../pages/settings/store.js";
import { subscribe } from "../../stream.js";
import { badge, button, card, emptyState, row, toast, update } from "../../ui/index.js";

/** @typedef {{name: string, kind: string, problem?: string, elsewhere?: boolean}} Target */

const entry = entryForms.alert;

/** @param {string} name */
async function sendTest(name) {
  /** @type {{alerts: Target[]}} */
  const { alerts } = await api.post("/api/alerts/test", undefined, { query: { name }, timeout: 40_000 });
  if (alerts[0].problem) throw new Error(`The test for ${name} failed. ${alerts[0].problem}`);
  toast(`The test for ${name} was delivered.`);
}

/** @param {Target | undefined} target */
const testButton = (target) =>
  target && !target.elsewhere && button("Send a test", { small: true, icon: "bell", label: `Send a test to ${target.name}`, onclick: () => sendTest(target.name) });

/** @param {import("../../router.js").Page} page */
export function show({ root, signal }) {
  /** @type {Target[]} */
  let targets = [];
  /** @param {string} name */
  const find = (name) => targets.find((target) => target.name === name);

  const list = settingsView(signal, (table) =>
    entryItems(table, {
      ...entry,
      summary: ({ kind = "json" }, name) => row(choiceLabels[kind] ?? kind, find(name)?.elsewhere && badge("Used by another home")),
      actions: (name) => testButton(find(name)),
      empty: emptyState({ icon: "bell", title: "Nobody is told yet", text: "The easiest is ntfy: subscribe to a topic in its app, and add the topic's URL here." }),
    }),
  );
  const heartbeat = settingsEditor({
    signal,
    layout: (table, controls) => controls(select(table, ["alerts.heartbeat"]), select(table, ["alerts.*"])),
  });

  function render() {
    const actions = button("Add alert", { kind: "primary", icon: "plus", onclick: () => editEntry(entry) });
    update(
      root,
      card({ title: "Alerts", icon: "bell", text: "A message when a Pi, a home, an app or the certificate is in trouble.", actions }, list.element),
      card({ title: "Heartbeat", icon: "clock", text: "When the last Pi dies, it can't tell you. Another service can, if it stops hearing from the cluster.", actions: testButton(find("heartbeat")) }, heartbeat.element),
    );
  }
  render();
  subscribe(
    "status",
    ({ alerts = [] }) => {
      if (JSON.stringify(alerts) === JSON.stringify(targets)) return;
      targets = alerts;
      for (const draw of [list.render, render]) draw();
    },
    signal,
  );
}
