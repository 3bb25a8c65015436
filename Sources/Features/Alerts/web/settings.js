// The services that get alerts, and the heartbeat.
import { api } from "../../api.js";
import { editEntry, entryItems } from "../../pages/settings/entries.js";
import { select, settingsEditor } from "../../pages/settings/form.js";
import { settingsView } from "../../pages/settings/store.js";
import { subscribe } from "../../stream.js";
import { badge, button, card, emptyState, row, toast, update } from "../../ui/index.js";

/** @typedef {{name: string, kind: string, problem?: string, elsewhere?: boolean}} Target */

/** @type {Record<string, string>} */
const choiceLabels = {
  json: "JSON to a URL",
  gotify: "Gotify",
  slack: "Slack",
  discord: "Discord",
  telegram: "Telegram",
  "home-assistant": "Home Assistant",
};

/** @type {import("../../pages/settings/entries.js").Options} */
const entry = {
  section: "alert",
  noun: "alert",
  initial: { kind: "ntfy" },
  keys: ({ kind }) => [["kind", ...({ telegram: ["token", "chat"], gotify: ["url", "token"] }[kind] ?? ["url"])]],
  shows: (key, { kind }) => (key === "chat" ? kind === "telegram" : key !== "token" || !["slack", "discord"].includes(kind)),
  suggestName: ({ kind }) => kind,
};

/** @type {import("../../extensions.js").Section} */
export const targetSection = {
  title: "Alerts",
  synonyms: "notification",
  href: "#/settings/alerts",
  fields: { kind: { choiceLabels } },
  questions: {
    kind: ["How do you want to be told?", "The easiest is ntfy, a free app for your phone"],
    url: ["Where should the messages go?", "The address that receives them"],
    "url ntfy": ["What is your topic's address?", "Subscribe to the same topic in the app. Whoever knows it can read along", "ntfy.sh/a-name-that-nobody-guesses"],
    "url gotify": ["What is your Gotify's address?", "The one that you open in a browser"],
    "url slack": ["What is the webhook's address?", "Slack shows it when you add an incoming webhook"],
    "url discord": ["What is the webhook's address?", "Discord shows it in the channel's settings, under Integrations"],
    "url home-assistant": ["What is the webhook's address?", "Home Assistant shows it at an automation's webhook trigger"],
    "url telegram": ["Your own bot server", "Leave it empty for Telegram's"],
    token: ["Access token", "Only if the service asks for one"],
    "token gotify": ["What is the app's token?", "Create an app in Gotify to get one"],
    "token telegram": ["What is your bot's token?", "BotFather gives it to you"],
    chat: ["Which chat should get them?", "Its number, or a channel's `@name`"],
  },
};

/** @type {import("../../extensions.js").Section} */
export const timingSection = {
  title: "Heartbeat and timing of alerts",
  fields: { heartbeat: { isURL: true } },
  questions: {
    heartbeat: ["Which address should hear that all is well?", "healthchecks.io calls it the ping URL, and Uptime Kuma the push URL"],
    heartbeat_interval: ["Time between heartbeats"],
    delay: ["Time before an alert"],
  },
};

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
