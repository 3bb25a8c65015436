// What an app's status means. A copy is the app on one Pi, or a backup server outside the cluster.
import { siteURL } from "./site-url.js";
import { badge, format } from "./ui/index.js";

/** @typedef {Record<string, number>} Traffic the fields of `bramble app status --json`; those without a value are absent */
/**
 * @typedef {object} Copy
 * @property {string} node empty for a backup server
 * @property {string} name
 * @property {"up" | "down" | "draining" | "backup"} state
 * @property {number} since_seconds
 * @property {number} under_way
 * @property {string} [problem]
 * @property {string} [release]
 * @property {string} [refused_release]
 * @property {boolean} [refused_settings]
 * @property {boolean} [restarting]
 * @property {boolean} [absent]
 * @property {Traffic} [now]
 * @property {Traffic} [hour]
 */
/**
 * @typedef {object} App
 * @property {string} name
 * @property {string[]} places
 * @property {number} port with an image, one that Bramble has picked
 * @property {string} [image] the setting: a reference, or "file" for a dropped archive
 * @property {Copy[]} copies
 * @property {string} [release] the one that all Pis should run
 * @property {import("./upload/progress.js").Release[]} [releases]
 * @property {string[]} [missing] the Pis whose settings lack the app
 * @property {number} [waiting]
 * @property {number} [limit]
 * @property {Traffic} [now]
 * @property {Traffic} [hour]
 */

/** @param {import("./types.js").Status | undefined} status @param {string | undefined} name @returns {App | undefined} */
export const findApp = (status, name) => status?.apps?.find((/** @type {App} */ app) => app.name === name);

/**
 * The port of the [[service]] whose image this app runs; undefined for any other app.
 * @param {App | undefined} app
 */
export const servicePort = (app) => (app?.image && app.places.length === 0 ? /^service-(\d+)$/.exec(app.name)?.[1] : undefined);

/**
 * How far the Pis are with a release, as in `RolloutProgress.swift`. With `isCurrent`, it's the one that they should run.
 * @param {App | undefined} app @param {string} id the release's whole ID
 */
export function rolloutOf(app, id) {
  /** @param {string | undefined} prefix */
  const matches = (prefix) => !!prefix && id.startsWith(prefix);
  const present = app?.copies.filter((copy) => copy.node && !copy.absent) ?? [];
  const done = present.filter((copy) => matches(copy.release) && copy.state !== "down");
  const refused = present.filter((copy) => matches(copy.refused_release) && !done.includes(copy));
  return { isCurrent: matches(app?.release), total: present.length, done: done.length, refused: refused.map((copy) => copy.name) };
}

/**
 * The errors that visitors saw.
 * @param {Traffic} traffic
 */
export const visibleErrors = ({ failures, repeated, errors, turned_away }) => Math.max(0, failures - repeated) + errors + turned_away;

/**
 * Whether a copy has yet to change to the app's release.
 * @param {Copy} copy @param {App} app
 */
export const isChanging = (copy, { release }) =>
  !!release && !!copy.node && !copy.absent && copy.release !== release && copy.refused_release !== release;

/**
 * Whether an app seems to wait for its first program. The status only knows the last hour's requests.
 * @param {App} app
 */
export const isNew = (app) =>
  !app.hour?.requests &&
  app.copies.every((copy) => !copy.node || (copy.state === "down" && copy.since_seconds < 3600 && !copy.release && (!app.release || isChanging(copy, app))));

/** @param {App} app */
export function stateBadge(app) {
  const copies = app.copies.filter((copy) => copy.node);
  const up = copies.filter((copy) => copy.state === "up").length;
  if (copies.some((copy) => isChanging(copy, app))) return badge("Updating", "accent", "refresh");
  if (copies.length === 0) return badge("Not checked yet");
  if (isNew(app)) return badge("Not running");
  if (copies.every((copy) => copy.state === "down")) return badge("Down", "bad", "error");
  return badge(`Up on ${up} of ${copies.length}`, up === copies.length ? "good" : "warn");
}

/**
 * The address of the first of an app's places that has no wildcard.
 * @param {App | undefined} app
 */
export function appURL(app) {
  const [place, host, path] = app?.places.map((text) => /^([\w.-]*)(\/[^\s*]*)?$/.exec(text)).find(Boolean) ?? [];
  return place && siteURL(host || undefined, path);
}

/** @param {number | undefined} value @param {(value: number) => string} text */
export const orDash = (value, text) => (value === undefined ? "–" : text(value));

/** @param {App} app @returns {[string, string][]} */
export const currentFigures = ({ now, hour, copies, waiting = 0 }) => [
  ["Requests a second", orDash(now?.per_second, (value) => format.number(value, 1))],
  ["Answers in", orDash(hour?.median_ms, format.milliseconds)],
  ["Errors, last hour", orDash(hour && visibleErrors(hour), format.number)],
  ["Requests, last hour", orDash(hour?.requests, format.number)],
  ["Running now", format.number(copies.reduce((sum, copy) => sum + copy.under_way, 0))],
  ["In the queue", format.number(waiting)],
];
