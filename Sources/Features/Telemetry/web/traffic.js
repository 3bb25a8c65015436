// The card with the charts: fetches the traffic and the events, and lists the same data as text.
import { advice } from "../../advice.js";
import { api, every } from "../../api.js";
import { subscribe } from "../../stream.js";
import { card, details, errorState, format, h, icon, loadingState, segmented, table, update } from "../../ui/index.js";
import { chart, markerKinds, periodOf, plots } from "./chart.js";

/** @typedef {import("./chart.js").Point} Point */
/** @typedef {import("./chart.js").Marker} Marker */
/** @typedef {{points: Point[], step: number, total: import("./chart.js").Counts, markers: Marker[], missing: string[]}} Data */

const rangeSeconds = { hour: 3600, day: 86400 };
/** The axis starts with the data, so that a cluster that has just started doesn't show empty charts. */
const minPoints = 12;

/** @param {"hour" | "day"} range @param {AbortSignal} signal @returns {Promise<Data>} */
async function fetchData(range, signal) {
  const query = { kinds: Object.keys(markerKinds).join(), max_age_seconds: rangeSeconds[range], limit: 500 };
  const [traffic, { events }] = await Promise.all([api.get("/api/traffic", { query: { range }, signal }), api.get("/api/events", { query, signal })]);
  const [now, step] = [Date.now() / 1000, traffic.step_seconds];
  /** @type {Marker[]} */
  const markers = events.flatMap((/** @type {any} */ event) => {
    // The age of an event from before a restart is only a lower bound.
    const time = event.approximate ? event.time : now - event.age_ms / 1000;
    return time > now - rangeSeconds[range] ? { ...event, time } : [];
  });
  const points = traffic.points.map((/** @type {any} */ point) => {
    const time = now - point.age_seconds;
    return { ...point, time, isKnown: point.age_seconds <= traffic.covered_seconds, events: [] };
  });
  for (const marker of markers) (points.find((/** @type {Point} */ point) => marker.time <= point.time) ?? points.at(-1)).events.push(marker);
  const first = points.findIndex((/** @type {Point} */ point) => point.isKnown || point.events.length > 0);
  return { points: points.slice(Math.max(0, Math.min(first, points.length - minPoints))), step, total: traffic.total, markers, missing: traffic.missing_nodes ?? [] };
}

/** @param {Marker} marker */
function markerItem({ id, kind, text, time }) {
  const { title, tone, icon: name } = markerKinds[kind];
  return h(
    "li",
    { key: id },
    h("span", { class: ["tile", tone], role: "img", "aria-label": title }, icon(name)),
    h("span", { class: "grow" }, advice(text)),
    h("span", { class: "quiet nowrap" }, format.clock(time)),
  );
}

/** @param {Data} data */
const asTable = ({ points, step }) =>
  table({
    label: "Traffic",
    rows: points.filter((point) => point.isKnown).reverse(),
    columns: [
      { title: "Time", cell: (point) => periodOf(point, step) },
      ...plots.map(({ title, value }) => ({ title, cell: value, kind: /** @type {const} */ ("number") })),
      { title: "Events", cell: (point) => point.events.map((event) => event.text).join(" ") },
    ],
  });

/** @param {AbortSignal} signal */
export function traffic(signal) {
  const root = h("div");
  const plotArea = h("div");
  /** @type {{range: "hour" | "day", data?: Data, error?: unknown, cursor?: number, fetches: number}} */
  const state = { range: "hour", fetches: 0 };

  /** @param {number | undefined} cursor */
  function showChart(cursor) {
    state.cursor = cursor;
    if (state.data) update(plotArea, chart(state.data, cursor, (next) => next !== state.cursor && showChart(next)));
  }

  function render() {
    const { range, data, error } = state;
    showChart(state.cursor);
    const actions = segmented("Period", [["hour", "Last hour"], ["day", "Last day"]], range, setRange);
    const missing = data?.missing.length ? ` Some requests to ${format.list(data.missing)} may be missing.` : "";
    const text = data && (data.total.requests > 0 ? `All Pis together.${missing}` : `No visitors in the last ${range}.${missing}`);
    const content = data && [
      plotArea,
      data.markers.length > 0 && h("ul", { class: "plain-list markers", "aria-label": "Latest events" }, data.markers.slice(0, 4).map(markerItem)),
      details("Show as a table", asTable(data)),
    ];
    update(root, card({ title: "Traffic", text, actions }, content ?? (error ? errorState(error, refresh) : loadingState())));
  }

  /** @param {"hour" | "day"} range */
  function setRange(range) {
    Object.assign(state, { range, cursor: undefined });
    refresh();
  }

  async function refresh() {
    const attempt = ++state.fetches;
    const result = await fetchData(state.range, signal).then((data) => ({ data }), (error) => ({ data: undefined, error }));
    if (attempt !== state.fetches || signal.aborted) return;
    Object.assign(state, { error: undefined }, result);
    render();
  }

  render();
  refresh();
  every(10_000, signal, refresh);
  let timer = 0;
  /** A burst of events causes one fetch. */
  function refreshSoon() {
    clearTimeout(timer);
    timer = setTimeout(refresh, 100);
  }
  subscribe("event", (event) => event.kind in markerKinds && refreshSoon(), signal);
  // Events aren't replayed, and a takeover happens while the stream is down.
  subscribe("connection", (connection) => connection === "live" && state.data && refreshSoon(), signal);
  return root;
}
