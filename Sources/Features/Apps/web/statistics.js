// All numbers of `bramble app status`: a column for the whole app, and one for each copy.
import { orDash, visibleErrors } from "../../app-state.js";
import { card, format, h } from "../../ui/index.js";

/** @typedef {import("../../app-state.js").Traffic} Traffic */
/**
 * A label, which is indented if it starts with a space, and a field. The field's name tells its unit.
 * @typedef {[string, string]} Row
 */

/** @type {Row[]} */
const summaryRows = [
  ["Errors that visitors saw", "visible_errors"],
  ["Half of the answers began in", "median_ms"],
  ["95 % of them began in", "p95_ms"],
  ["99 % of them began in", "p99_ms"],
  ["Received", "received_bytes"],
  ["Sent", "sent_bytes"],
];
/** @type {Row[]} */
const nowRows = [["Requests running", "under_way"], ["Requests in the queue", "waiting"], ["Requests a second", "per_second"], ...summaryRows];
/** @type {Row[]} */
const hourRows = [
  ["Requests", "requests"],
  [" succeeded (2xx)", "successes"],
  [" redirected or unchanged (3xx)", "redirects"],
  [" refused or not found (4xx)", "client_errors"],
  [" error in the app (5xx)", "errors"],
  [" became a WebSocket (101)", "upgrades"],
  [" got no whole answer", "failures"],
  [" and went to another copy", "repeated"],
  [" the visitor left", "abandoned"],
  ["Most requests at once", "most_under_way"],
  ["Most requests a second", "most_per_second"],
  ...summaryRows,
  ["Average time for a whole answer", "total_ms"],
  ["New connections", "connections"],
  [" average time to connect", "connect_ms"],
  ["Failed to connect", "failed_connections"],
  ["Health checks", "checks"],
  [" failed", "failed_checks"],
  [" average time", "check_ms"],
  ["Times it went down", "outages"],
  [" down in all", "down_seconds"],
  ["Waited in the queue", "queued"],
  [" most at once", "most_waiting"],
  [" average wait", "queue_ms"],
  ["Turned away: all down or busy", "turned_away"],
  ["Turned away: no valid password", "denied"],
];
/** These happen before a request reaches a copy. */
const appOnlyFields = ["waiting", "queued", "most_waiting", "queue_ms", "turned_away", "denied"];

/** @param {string} field @returns {(value: number) => string} */
function formatterOf(field) {
  if (field.endsWith("_ms")) return format.milliseconds;
  if (field.endsWith("_bytes")) return format.bytes;
  // toLocaleString is slow, and 50 Pis have 2,000 numbers.
  return field.endsWith("_seconds") ? format.duration : numbers.format;
}
const numbers = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });

/** @param {string} title @param {Row[]} rows @param {string[]} names @param {Traffic[]} columns */
function matrix(title, rows, names, columns) {
  /** @param {Row} row */
  const line = ([label, field]) =>
    h(
      "tr",
      null,
      h("th", { scope: "row", class: label.startsWith(" ") && "indented" }, label.trim()),
      columns.map((column, index) => h("td", null, index > 0 && appOnlyFields.includes(field) ? "" : orDash(column[field], formatterOf(field)))),
    );
  const head = h("tr", null, h("td"), names.map((name) => h("th", { scope: "col" }, name)));
  const table = h("table", null, h("thead", null, head), h("tbody", null, rows.map(line)));
  return card({ title, key: title }, h("div", { class: "matrix", tabindex: 0, role: "group", "aria-label": title }, table));
}

/** @param {Traffic | undefined} traffic @returns {Traffic} */
const withErrors = (traffic) => (traffic ? { ...traffic, visible_errors: visibleErrors(traffic) } : {});

/** @param {import("../../app-state.js").App} app */
export function statistics({ copies, now, hour, waiting = 0 }) {
  const names = ["All", ...copies.map((copy) => copy.name)];
  const running = copies.reduce((sum, copy) => sum + copy.under_way, 0);
  const current = [{ ...withErrors(now), under_way: running, waiting }, ...copies.map((copy) => ({ ...withErrors(copy.now), under_way: copy.under_way }))];
  return [
    matrix("The last 10 seconds", nowRows, names, current),
    matrix("The last hour", hourRows, names, [hour, ...copies.map((copy) => copy.hour)].map(withErrors)),
  ];
}
