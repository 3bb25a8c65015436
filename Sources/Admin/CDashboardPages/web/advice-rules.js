// Rewrites the commands in the daemon's messages as links to the pages that do the same.
// It uses no DOM, so that Tests/Manual/test_advice.py can run it on every message in the sources.
import { extensions } from "./extensions.js";

/** @typedef {[fragment: string, name: string, takesEntry?: boolean]} Place with `takesEntry`, the name that ends a command is added to the fragment */
/** @typedef {[start: string, place?: string, button?: string]} Rule */
/** @typedef {{places: Record<string, Place>, rules: Rule[]}} Advice what a feature adds to the two tables here */

/**
 * The pages that messages and conditions link to: the fragment, and the name in a sentence.
 * @type {Record<string, Place>}
 */
export const places = {
  overview: ["#/", "the Overview"],
  sites: ["#/sites", "the Sites page"],
  nodes: ["#/nodes", "the Nodes page"],
  logs: ["#/events?tab=logs", "the Logs page"],
  settings: ["#/settings", "the Settings page"],
  toml: ["#/settings/toml", "the TOML editor"],
  history: ["#/settings/history", "the History page"],
  tokens: ["#/settings/tokens", "the Tokens page"],
  passwords: ["#/settings/passwords", "the Passwords page"],
  private: ["#/settings/private", "the page “Private pages”"],
  ssh: ["#/settings/ssh", "the page “SSH keys”"],
};

/**
 * The start of a command after "bramble", its page, and the button there. The first match applies.
 * A command without a page stays a command: the dashboard can't do it.
 * @type {Rule[]}
 */
const rules = [
  ["status", "overview"],
  ["admit", "nodes", "Admit"],
  ["pair open", "nodes", "Add a Pi"],
  ["pair close", "nodes", "Stop now"],
  ["pair join", "nodes", "Join another cluster"],
  ["identify", "nodes", "Identify"],
  ["drain", "nodes", "Drain"],
  ["resume", "nodes", "Resume"],
  ["forget", "nodes", "Forget"],
  ["publish --netlify-rules", "overview", "Use the rules"],
  ["publish", "sites"],
  ["releases open", "private", "Make public"],
  ["releases", "sites"],
  ["sites", "sites"],
  ["rollback", "sites", "Roll back"],
  ["checkout", "sites", "Download"],
  ["config edit", "toml"],
  ["config apply", "toml"],
  ["config history", "history"],
  ["config diff", "history"],
  ["config undo", "history", "Undo"],
  ["config keep", "history", "Keep the change"],
  ["config confirm", "overview", "Confirm"],
  ["config", "settings"],
  ["ssh-key", "ssh"],
  ["logs", "logs"],
  ["token", "tokens"],
  ["password --admin"],
  ["password --read-only", "passwords"],
  ["password", "private"],
  // The cluster key never leaves the nodes, and these others need a node's own files or network.
  ["key"],
  ["check"],
  ["image"],
  ["resign"],
];

/**
 * A part of a message: plain text, code, or a link.
 * @typedef {{text: string, isCode?: boolean, href?: string}} Part
 */

/** @returns {Record<string, Place>} those of the frame and of the features */
export const allPlaces = () => Object.assign({}, places, ...extensions.map(({ advice }) => advice?.places));

/** The features' rules come first, so they can be more specific than one of the frame. */
export const allRules = () => [...extensions.flatMap(({ advice }) => advice?.rules ?? []), ...rules];

/** @param {string} command the words after "bramble" */
export const findRule = (command) => allRules().find(([start]) => `${command} `.startsWith(`${start} `));

/** The verb before a command, the command, and the words after it that say on which node to run it. */
const pattern = /(?:\b([Rr]un|ran|[Uu]se) )?`([^`]*)`( (?:here|on this node|on a member)\b| there\b| on that node\b)?/g;

/** @param {string | undefined} verb @param {string} code @param {string} where @returns {Part[]} */
function rewrite(verb, code, where) {
  const command = /^journalctl /.test(code) ? "logs" : /^(?:sudo )?(?:bramble |(?=config ))(.*)$/.exec(code)?.[1];
  const [, name, control] = findRule(command ?? "") ?? [];
  if (!name) return [{ text: verb ? `${verb} ` : "" }, { text: code, isCode: true }, { text: where }];
  const [fragment, page, takesEntry] = allPlaces()[name];
  const setting = /^config (?:un)?set '?([a-z][^\s']*)/.exec(command ?? "")?.[1];
  const entry = takesEntry && /^\S+ \S+ (?:--\S+ )*([a-z0-9][a-z0-9-]*)$/.exec(command ?? "")?.[1];
  const href = setting ? `${fragment}/general?search=${encodeURIComponent(setting)}` : entry ? `${fragment}/${entry}` : fragment;
  // One dashboard acts on all nodes of its cluster, but not on another cluster.
  const isElsewhere = /there|that/.test(where) && !["logs", "settings"].includes(name);
  const text = setting ? `the setting ${setting}` : control ? `“${control}” on ${page}` : page;
  const infinitive = setting ? "change" : control || /^use$/i.test(verb ?? "") ? "use" : "open";
  const newVerb = verb === "ran" ? "used " : verb ? `${/^[A-Z]/.test(verb) ? capitalized(infinitive) : infinitive} ` : "";
  return [{ text: newVerb }, isElsewhere ? { text: `${text} of the dashboard there` } : { text, href }];
}

/** @param {string} text */
const capitalized = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** @param {string} message @returns {Part[]} */
export function findAdvice(message) {
  /** @type {Part[]} */
  const parts = [];
  let end = 0;
  for (const match of message.matchAll(pattern)) {
    const [whole, verb, code, where = ""] = match;
    const start = match.index ?? 0;
    const [prefix, main, ...rest] = rewrite(verb, code, where);
    const startsSentence = !verb && !("isCode" in main) && /(^|[.!?]"? )$/.test(message.slice(0, start));
    parts.push({ text: message.slice(end, start) }, prefix, startsSentence ? { ...main, text: capitalized(main.text) } : main, ...rest);
    end = start + whole.length;
  }
  return [...parts, { text: message.slice(end) }].filter((part) => part.text);
}
