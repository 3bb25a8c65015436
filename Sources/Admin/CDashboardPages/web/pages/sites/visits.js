// The last day's visits of all sites. Paths and referrers come from visitors, so they are never links.
import { api, every } from "../../api.js";
import { card, details, emptyState, figures, format, h, load, notice } from "../../ui/index.js";

/** @typedef {{name: string, count: number}} Entry */
/**
 * @typedef {object} Visits
 * @property {number} opened
 * @property {number} missed
 * @property {number} visitors_at_least
 * @property {number} visitors_at_most
 * @property {boolean} hides_visitors
 * @property {Entry[]} pages
 * @property {Entry[]} missing
 * @property {Entry[]} referrers
 * @property {{name: string, seconds?: number}[]} nodes
 */

const shownEntries = 10;
/** A node's first hourly count may be partial. */
const fullDaySeconds = 23 * 3600;

/** @param {string} title @param {string} empty @param {Entry[]} entries @param {string} tone */
function ranking(title, empty, entries, tone) {
  /** @param {Entry[]} part */
  const bars = (part) =>
    h(
      "ol",
      { class: ["plain-list ranking", tone] },
      part.map(({ name, count }) =>
        h("li", { style: { "--share": `${(100 * count) / entries[0].count}%` } }, h("span", { class: "grow" }, name), h("strong", null, format.number(count))),
      ),
    );
  const rest = entries.slice(shownEntries);
  return card(
    { title, key: title },
    entries.length > 0 ? bars(entries.slice(0, shownEntries)) : h("p", { class: "quiet" }, empty),
    rest.length > 0 && details(`${rest.length} more`, bars(rest)),
  );
}

/** @param {Visits} visits */
function view(visits) {
  const silent = visits.nodes.filter((node) => node.seconds === undefined).map((node) => node.name);
  const young = visits.nodes.filter((node) => (node.seconds ?? fullDaySeconds) < fullDaySeconds).map((node) => node.name);
  const caveats = [
    silent.length > 0 && `Without ${format.list(silent)}: not reached, or an older version.`,
    young.length > 0 && `${format.list(young)} started less than a day ago. Earlier visits there aren't counted.`,
    visits.hides_visitors && "Visitors who came through a proxy aren't counted. Name it under trusted proxies in the settings.",
  ].flatMap((text) => (text ? h("p", null, text) : []));
  const note = caveats.length > 0 && notice("neutral", caveats);
  if (visits.opened + visits.missed === 0) {
    const text = "Bramble counts the pages that were opened in the last 24 hours, without cookies.";
    return card({ key: "none" }, emptyState({ icon: "chart", title: "No visits yet", text }), note);
  }
  const visitors = [...new Set([visits.visitors_at_least, visits.visitors_at_most])].map((value) => format.number(value)).join(" to ");
  return [
    card(
      { title: "The last 24 hours", text: "All sites, on all Pis", key: "totals" },
      figures([
        ["Visitors, estimated", visitors],
        ["Pages opened", format.number(visits.opened)],
        ["Not found", format.number(visits.missed)],
      ]),
      note,
    ),
    h(
      "div",
      { class: "pair rankings" },
      ranking("Pages", "No page was opened.", visits.pages, "accent"),
      ranking("Where they came from", "Nobody followed a link from another site.", visits.referrers, "good"),
      ranking("Missing pages", "Visitors found all that they asked for.", visits.missing, "warn"),
    ),
  ];
}

/** @param {AbortSignal} signal */
export function visitsView(signal) {
  const element = h("div", { class: "stack" });
  every(30_000, signal, load(element, () => api.get("/api/visits", { signal }), view));
  return element;
}
