// Backups: how they are, the recovery key, a download and the nightly one; and the tab that restores.
import { advice } from "../../advice.js";
import { api } from "../../api.js";
import { isReported } from "../../conditions/state.js";
import { message } from "../../pages/deploy/parts.js";
import { href } from "../../router.js";
import { subscribe } from "../../stream.js";
import { button, card, format, h, keep, loadingState, pageHeader, row, tabs, toast, update, verdict } from "../../ui/index.js";
import { downloadCard } from "./download.js";
import { keyCard } from "./key.js";
import { backupList, placeEditor } from "./places.js";
import { restoreView } from "./restore.js";

/**
 * @typedef {object} Nightly
 * @property {"waiting_for_key" | "waiting" | "running" | "ok" | "failed"} state
 * @property {string} destination
 * @property {string} [node]
 * @property {{name: string, destination: string, node: string, bytes: number, warning?: string, note?: string}} [last_good]
 * @property {number} [age_seconds]
 * @property {string} [problem]
 * @property {number} attempts
 */

async function backUpNow() {
  await api.post("/api/backups");
  toast("The backup has started.");
}

/** @param {Nightly} [nightly] */
function summary(nightly) {
  if (!nightly) {
    return verdict({ tone: "accent", icon: "archive", title: "No nightly backup yet.", text: "A second Pi is no backup: it copies your mistakes, too. Choose below where a backup goes every night." });
  }
  const { state, destination, node, last_good: last, age_seconds: age, problem } = nightly;
  const good = last && (age === undefined ? "There is a good backup, of unknown age." : `The last good backup was made ${format.ago(age)}.`);
  const facts = last && `${format.bytes(last.bytes)}, made by ${last.node}, and read back from ${last.destination}. ${last.note ?? ""}`.trim();
  const hasCondition = isReported("backup");
  /** @type {Record<Nightly["state"], [import("../../ui/layout.js").Tone, string | undefined, string | undefined]>} */
  const texts = {
    waiting_for_key: ["accent", "The nightly backup waits.", "It starts when you have saved the recovery key."],
    waiting: ["accent", "The first backup is about to start.", `It goes to ${destination}.`],
    running: ["accent", `${node} is making a backup.`, `It goes to ${destination}, and is then read back.`],
    ok: [hasCondition || last?.warning ? "warn" : "good", good, facts],
    failed: ["warn", good ?? "There is no good backup yet.", facts],
  };
  const [tone, title, text] = texts[state];
  const action = state !== "waiting_for_key" && button("Back up now", { icon: "play", disabled: state === "running", onclick: backUpNow });
  return verdict({ tone, icon: tone === "accent" ? "clock" : undefined, title, text, detail: !hasCondition && problem && advice(problem), actions: row(action) }, !hasCondition && message("warn", last?.warning), message("neutral", last?.note));
}

/** @param {AbortSignal} signal */
function backupView(signal) {
  const element = h("div", { class: "stack" });
  const cards = keep(h("div", { class: "pair backup-tools" }, keyCard(signal), downloadCard(signal)));
  const settings = keep(card({ icon: "moon", title: "Every night", text: "Each backup is read back and checked before an old one is deleted." }, placeEditor(signal)));
  /** @type {{version: string, list: ReturnType<typeof backupList>} | undefined} */
  let kept;
  /** @param {{backup?: Nightly}} status */
  function render({ backup }) {
    const version = `${backup?.destination} ${backup?.attempts}`;
    if (backup && kept && kept.version !== version) kept.list.reload();
    kept = backup && { version, list: kept?.list ?? backupList(undefined, signal, href("backups", "restore")) };
    update(element, summary(backup), cards, kept && card({ key: "kept", title: "Kept backups", text: `They go to ${backup?.destination}.` }, kept.list.element), settings);
  }
  update(element, loadingState());
  subscribe("status", render, signal);
  return element;
}

/** @param {import("../../router.js").Page} page */
export function show({ root, path, signal }) {
  const isRestore = path[0] === "restore";
  const items = [
    { label: "Back up", href: href("backups"), current: !isRestore },
    { label: "Restore", href: href("backups", "restore"), current: isRestore },
  ];
  const header = pageHeader("Backups", { text: "One encrypted file has your sites, apps, settings and secrets." });
  update(root, header, tabs("Back up or restore", items), isRestore ? restoreView(signal) : backupView(signal));
}
