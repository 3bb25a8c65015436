// What is wrong with the cluster, worst first, and what fixes it.
import { findAdvice } from "../../advice-rules.js";
import { button, format } from "../../ui/index.js";
import { saveKeyFix } from "../backups/key.js";
import { placeOf } from "../deploy/parts.js";
import { drain, forget, identify, resume } from "../nodes/actions.js";
import { confirmMissing } from "../settings/confirm.js";
import { busyNodes, isActive } from "../updates/state.js";

/** @typedef {import("../../types.js").Status} Status */
/** @typedef {import("../../types.js").Member} Member */
/** @typedef {{text: string, options: import("../../ui/button.js").ButtonOptions}} Fix */
/** @typedef {{title: string, text: string, tone: "bad" | "warn" | "accent", fix: Fix}} Problem */

/** @param {Member} member */
export const isServing = (member) => member.state === "alive" && member.serving && !member.draining;

/** @param {string} text @param {string} href @returns {Fix} */
const link = (text, href) => ({ text, options: { href } });
/** @param {string} verb @param {(member: Member) => unknown} action @param {Member} member @returns {Fix} */
const act = (verb, action, member) => ({ text: `${verb} ${member.name}`, options: { onclick: () => action(member) } });
const showNodes = link("Show the nodes", "#/nodes");
const showUpdate = link("Show the update", "#/updates");
const showLogs = link("Read the logs", "#/events?tab=logs");

/** @param {Fix} fix @param {import("../../ui/button.js").ButtonOptions} style */
export const fixButton = (fix, style) => button(fix.text, { ...fix.options, ...style });

/**
 * The page for a warning that names no command, by its subject.
 * @type {[RegExp, Fix][]}
 */
const subjects = [
  [/^The (update|rollback)\b/, showUpdate],
  [/^The (nightly|last|last good) backup/, link("Show the backups", "#/backups")],
  [/certificate/i, link("Show the certificates", "#/settings/certificates")],
  [/tunnel/i, link("Show the tunnels", "#/settings/tunnels")],
  [/\bDNS\b|\[dns\]/, link("Show DNS", "#/settings/dns")],
  [/\bhomes?\b/i, link("Show the homes", "#/settings/homes")],
  [/\balerts?\b/i, link("Show the alerts", "#/settings/alerts")],
  [/\bapps?\b|\bservice\b/i, link("Show the apps", "#/apps")],
  [/\brelease\b|version of your site/i, link("Show the sites", "#/sites")],
  [/setting|bramble\.toml/i, link("Open the settings", "#/settings")],
];

/** @param {string} warning @param {Problem["tone"]} tone @param {Fix} [fix] @returns {Problem} */
function fromWarning(warning, tone, fix) {
  const [, title, text] = /^(.*?[.!?])(?:\s+(?=[A-Z`])(.*))?$/s.exec(format.sentence(warning)) ?? [];
  const advised = findAdvice(warning).find((part) => part.href && part.href !== "#/");
  const fallback = advised?.href ? link(advised.action, advised.href) : subjects.find(([pattern]) => pattern.test(warning))?.[1];
  return { title, text: text ?? "", tone, fix: warning.includes("config confirm`") ? confirmMissing : (fix ?? fallback ?? showLogs) };
}

/**
 * The button for a warning of a source, a mirror or the recovery key. It may quote a server, so it has no sure subject.
 * @param {Status} status @param {string} warning @returns {Fix | undefined}
 */
function deployFix({ sources = [], mirrors = [] }, warning) {
  if (warning.includes("backup key --saved`")) return saveKeyFix;
  const source = sources.find((/** @type {{problem?: string}} */ { problem }) => problem && warning.includes(problem));
  const mirror = mirrors.find((/** @type {{name: string}} */ { name }) => warning.startsWith(`The mirror ${name} `));
  return source ? link("Show the source", placeOf(source)) : mirror && link("Show the mirror", placeOf(mirror));
}

/** @param {Member[]} members @param {string} one @param {string} many */
const about = (members, one, many) => `${format.list(members.map(({ name }) => name))} ${members.length === 1 ? one : many}.`;

/** @param {Status} status @returns {Problem[]} */
function memberProblems({ cluster, update }) {
  const updating = cluster.members.filter((member) => busyNodes(update).some(({ id }) => id === member.id));
  const members = cluster.members.filter((member) => !updating.includes(member));
  const alive = members.filter((member) => member.state === "alive");
  const silent = members.filter((member) => member.state === "dead" || member.state === "suspect");
  const failing = alive.filter((member) => !member.serving && !member.draining && !member.self);
  const drained = alive.filter((member) => member.draining);
  /** @type {(Problem | false)[]} */
  const problems = [
    updating.length > 0 && { title: about(updating, "is updating", "are updating"), text: "Don't unplug the Pis.", tone: "accent", fix: showUpdate },
    silent.length > 0 && {
      title: about(silent, "doesn't answer", "don't answer"),
      text: "Check the power and the network cable. A Pi that comes back joins by itself. Forget one that is gone for good.",
      tone: "warn",
      fix: silent.length === 1 && silent[0].state === "dead" ? act("Forget", forget, silent[0]) : showNodes,
    },
    failing.length > 0 && { title: about(failing, "can't serve your site", "can't serve your site"), text: "", tone: "warn", fix: showLogs },
    drained.length > 0 && {
      title: about(drained, "is out of service", "are out of service"),
      text: "A drained Pi gets no visitors until you resume it.",
      tone: "accent",
      fix: drained.length === 1 ? act("Resume", resume, drained[0]) : showNodes,
    },
  ];
  return problems.flatMap((problem) => problem || []);
}

/** @param {Status} status @param {import("./pis.js").Vitals[]} nodes @returns {Problem[]} */
export function findProblems(status, nodes) {
  /** The warnings that have a better wording or button here. */
  const replaced = new Set();
  for (const { kind, text } of status.troubles ?? []) if (kind === "member_dead") replaced.add(format.sentence(text));

  const hardware = nodes.flatMap((node) =>
    node.problems.map(({ kind, text, advice }) => {
      const member = status.cluster.members.find(({ id, state }) => id === node.id && state === "alive");
      const mustDrain = kind === "card_failing" && !member?.draining;
      const fix = member && (mustDrain ? act("Drain", drain, member) : act("Identify", identify, member));
      replaced.add(`${text} ${advice}`);
      const tone = /** @type {const} */ ("warn");
      return { title: text, text: advice, tone, fix: kind === "card_full" ? link("Remove old releases", "#/sites") : (fix ?? showNodes) };
    }),
  );

  /** @type {{name: string, fingerprint: string}[]} */
  const asking = status.pairing?.asking ?? [];
  /** @type {Problem[]} */
  const joining = asking.map(({ name }) => ({
    title: `${name} asks to join.`,
    text: "Admit it if it's yours.",
    tone: "accent",
    fix: link("Admit it", "#/nodes"),
  }));

  const offer = status.update && !isActive(status.update) && status.update.available;
  /** @type {Problem[]} */
  const offers = offer ? [{ title: `Version ${offer} is available.`, text: "", tone: "accent", fix: showUpdate }] : [];

  const own = status.node.draining ? [] : status.health.reasons;
  const warnings = [...new Set([...status.warnings, status.site.problem ?? []].flat())].filter(
    (text) => !replaced.has(text) && !asking.some(({ fingerprint }) => text.includes(`admit ${fingerprint}`)),
  );
  return [
    ...own.map((text) => ({ ...fromWarning(text, "bad"), title: `${status.node.name} can't serve your site.`, text: format.sentence(text) })),
    ...memberProblems(status),
    ...hardware,
    ...warnings.map((text) => fromWarning(text, "warn", deployFix(status, text))),
    ...joining,
    ...offers,
  ].sort((one, other) => ["bad", "warn", "accent"].indexOf(one.tone) - ["bad", "warn", "accent"].indexOf(other.tone));
}
