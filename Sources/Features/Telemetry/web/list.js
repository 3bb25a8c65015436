// The events of all nodes, newest first and by day. New ones arrive over the stream.
import { advice } from "../../advice.js";
import { api, every } from "../../api.js";
import { featureEvent } from "../../extensions.js";
import { subscribe } from "../../stream.js";
import { button, emptyState, errorState, field, format, h, icon, isAbort, keep, loadingState, notice, update } from "../../ui/index.js";

/**
 * @typedef {object} ClusterEvent
 * @property {string} id
 * @property {string} kind
 * @property {"info" | "warning"} level
 * @property {string} [node]
 * @property {string} text
 * @property {number} age_ms
 * @property {number} [time]
 * @property {boolean} approximate
 */
/**
 * An event with its Unix time by the browser's clock.
 * @typedef {ClusterEvent & {at: number}} TimedEvent
 */

const maxEvents = 1000;
const pageSize = 100;

/** @type {Record<string, import("../../ui/icons.js").IconName>} */
const icons = {
  takeover: "swap", node_gone: "error", node_back: "good", start: "power", release: "upload", settings: "settings", drain: "pause",
  app: "box", certificate: "shield", home: "home", hardware: "thermometer", alert: "bell", sign_in: "key",
  backup: "archive", update: "download",
};

/** @type {Record<string, (event: ClusterEvent) => boolean>} */
const groups = {
  Everything: () => true,
  Problems: (event) => event.level === "warning",
  Nodes: (event) => ["takeover", "node_gone", "node_back", "start", "drain", "hardware", "update", "action"].includes(event.kind),
  "Sites and apps": (event) => ["release", "app", "certificate"].includes(event.kind),
  Backups: (event) => event.kind === "backup",
  "Settings and sign-ins": (event) => ["settings", "sign_in"].includes(event.kind),
  "Homes and alerts": (event) => ["home", "alert"].includes(event.kind),
};

/** @param {ClusterEvent} event @param {string} group */
const isInGroup = (event, group) => groups[group](event) || featureEvent(event.kind)?.group === group;

/** @param {ClusterEvent} event @returns {TimedEvent} */
const timed = (event) => ({ ...event, at: event.approximate && event.time ? event.time : (Date.now() - event.age_ms) / 1000 });

/** @param {TimedEvent} event */
const isTimeKnown = (event) => !event.approximate || Boolean(event.time);

/** @param {TimedEvent} event */
function dayOf(event) {
  const [day, now] = [format.date(event.at), Date.now() / 1000];
  if (day === format.date(now)) return "Today";
  return day === format.date(now - 86400) ? "Yesterday" : day;
}

/** @param {TimedEvent} event */
function item(event) {
  const tone = event.level === "warning" ? "warn" : event.kind === "node_back" ? "good" : "neutral";
  const when = isTimeKnown(event) ? format.clock(event.at, true) : `before ${format.clock(event.at + 60)}`;
  return h(
    "li",
    { class: "event", key: event.id },
    h("span", { class: ["tile", tone] }, icon(icons[event.kind] ?? featureEvent(event.kind)?.icon ?? "info")),
    h("p", { class: "grow" }, event.level === "warning" && h("span", { class: "visually-hidden" }, "Warning: "), advice(event.text)),
    h("span", { class: "quiet small nowrap" }, when),
  );
}

/** @param {TimedEvent[]} events */
function byDay(events) {
  /** @type {Map<string, TimedEvent[]>} */
  const days = new Map();
  for (const event of events) days.set(dayOf(event), [...(days.get(dayOf(event)) ?? []), event]);
  return [...days].map(([day, list]) =>
    h("div", { key: day }, h("h2", { class: "event-day quiet" }, day), h("ul", { class: "plain-list" }, list.map(item))),
  );
}

/** @param {AbortSignal} signal */
export function eventList(signal) {
  const element = keep(h("section", { class: "card" }));
  const content = keep(h("div", { class: "stack" }));
  /** @type {Map<string, TimedEvent>} */
  const events = new Map();
  const filter = { group: "Everything", node: "", text: "" };
  /** @type {{missing: string[]} | {error: unknown} | undefined} */
  let fetched;
  let shown = pageSize;

  /** @param {Event} event */
  function oninput(event) {
    const { name, value } = /** @type {HTMLInputElement} */ (event.currentTarget);
    Object.assign(filter, { [name]: value });
    shown = pageSize;
    render();
  }

  function showMore() {
    shown += pageSize;
    render();
  }

  /** @param {TimedEvent[]} all */
  function list(all) {
    if (!fetched) return loadingState();
    if ("error" in fetched) return errorState(fetched.error, fetchEvents);
    const text = filter.text.toLowerCase();
    const matches = all.filter(
      (event) => isInGroup(event, filter.group) && (!filter.node || event.node === filter.node) && event.text.toLowerCase().includes(text),
    );
    const empty = all.length
      ? emptyState({ icon: "search", title: "No event matches", text: "Try other filters." })
      : emptyState({ icon: "clock", title: "Nothing has happened yet", text: "Takeovers, releases and changes appear here as they happen." });
    return [
      fetched.missing.length > 0 && notice("neutral", `Some events of ${format.list(fetched.missing)} may be missing.`),
      matches.length ? byDay(matches.slice(0, shown)) : empty,
      matches.length > shown && button("Show older events", { onclick: showMore }),
    ];
  }

  function render() {
    const all = [...events.values()].sort((one, other) => other.at - one.at);
    for (const event of all.splice(maxEvents)) events.delete(event.id);
    const nodes = [...new Set(all.flatMap((event) => event.node ?? []))].sort();
    const filters = h(
      "div",
      { class: "filters" },
      field("Show", { name: "group", options: Object.keys(groups), oninput }),
      field("Node", { name: "node", options: [["", "All nodes"], ...nodes], oninput }),
      field("Search", { name: "text", type: "search", oninput }),
    );
    update(content, list(all));
    update(element, filters, content);
  }

  /** @param {ClusterEvent} event */
  function add(event) {
    if (!events.has(event.id)) events.set(event.id, timed(event));
  }

  async function fetchEvents() {
    try {
      const report = await api.get("/api/events", { query: { limit: maxEvents }, signal });
      report.events.forEach(add);
      fetched = { missing: report.missing_nodes };
    } catch (error) {
      if (isAbort(error)) return;
      if (events.size === 0) fetched = { error };
    }
    render();
  }

  render();
  for (const topic of ["event", "admin_event"]) {
    subscribe(topic, (event) => {
      add(event);
      render();
    }, signal);
  }
  // The stream has no backlog, so fetch what it may have missed: after a takeover, and while the tab was hidden.
  let state = "live";
  subscribe("connection", (value) => {
    if (value === "live" && state !== "live") fetchEvents();
    state = value;
  }, signal);
  document.addEventListener("visibilitychange", () => document.hidden || fetchEvents(), { signal });
  every(60_000, signal, fetchEvents);
  fetchEvents();
  return element;
}
