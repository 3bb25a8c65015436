// Plots of requests, errors and latency on one time axis, with a cursor for the pointer and the keyboard.
import { format, h, icon, svg } from "../../ui/index.js";

/** @typedef {{requests: number, errors: number, client_errors: number, p50_ms?: number, p95_ms?: number}} Counts */
/**
 * A period that ends at `time`, with the events in it.
 * @typedef {Counts & {time: number, isKnown: boolean, events: Marker[]}} Point
 */
/** @typedef {{id: string, kind: string, text: string, time: number}} Marker */

/** @type {Record<string, {title: string, icon: import("../../ui/icons.js").IconName, tone: string}>} */
export const markerKinds = {
  takeover: { title: "Takeover", icon: "swap", tone: "warn" },
  release: { title: "Release", icon: "upload", tone: "good" },
  settings: { title: "Settings", icon: "settings", tone: "accent" },
};

/** @param {number | undefined} value */
const latency = (value) => (value === undefined ? "–" : format.milliseconds(value));

/**
 * The first line of each plot is its main one.
 * @type {{title: string, tone: string, lines: (keyof Counts)[], unit: (value: number) => string, value: (counts: Counts) => string, note: (counts: Counts) => string}[]}
 */
export const plots = [
  { title: "Requests", tone: "accent", lines: ["requests"], unit: format.number, value: (c) => format.number(c.requests), note: (c) => `${format.number(c.client_errors)} not found or refused` },
  { title: "Errors", tone: "bad", lines: ["errors"], unit: format.number, value: (c) => format.number(c.errors), note: (c) => `${format.percent(c.errors / (c.requests || 1))} of the requests` },
  { title: "Latency", tone: "good", lines: ["p50_ms", "p95_ms"], unit: format.milliseconds, value: (c) => latency(c.p50_ms), note: (c) => (c.p95_ms === undefined ? "median" : `median; 95\u00a0% within ${latency(c.p95_ms)}`) },
];

/**
 * The smallest round number that is at least `value`.
 * @param {number} value
 */
function roundUp(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([1, 2, 3, 4, 5, 6, 8].find((factor) => factor * power >= value) ?? 10);
}

/**
 * Returns the paths of the line and of the area below it. Unknown values leave a gap.
 * @param {(number | undefined)[]} values @param {number} max
 */
function paths(values, max) {
  let [line, area] = ["", ""];
  values.forEach((value, index) => {
    if (value === undefined) return;
    const y = (100 - (96 * value) / max).toFixed(1);
    const [isFirst, isLast] = [values[index - 1] === undefined, values[index + 1] === undefined];
    const part = `${isFirst ? `${index} ${y}` : ""}L${index + 0.5} ${y}${isLast ? `H${index + 1}` : ""}`;
    line += (isFirst ? "M" : "") + part;
    area += (isFirst ? `M${index} 100L` : "") + part + (isLast ? "V100z" : "");
  });
  return { line, area };
}

/** @param {(typeof plots)[number]} plot @param {Point[]} points @param {Counts} shown */
function plotRow(plot, points, shown) {
  const series = plot.lines.map((name) => points.map((point) => (point.isKnown ? point[name] : undefined)));
  const max = roundUp(Math.max(1, ...series.flat().map((value) => value ?? 0)));
  const shapes = series.map((values, index) => {
    const { line, area } = paths(values, max);
    return [svg("path", { class: "area", d: area }), svg("path", { class: ["line", index > 0 && "minor"], d: line })];
  });
  return [
    h("div", { class: ["readout", plot.tone] }, h("h3", null, plot.title), h("strong", null, plot.value(shown)), h("span", null, plot.note(shown))),
    h(
      "div",
      { class: ["plot", plot.tone], "aria-hidden": true },
      svg("svg", { viewBox: `0 0 ${points.length} 100`, preserveAspectRatio: "none" }, shapes),
      h("span", null, plot.unit(max)),
    ),
  ];
}

/** @param {Point} point @param {number} step */
export const periodOf = (point, step) => `${format.clock(point.time - step)} to ${format.clock(point.time)}`;

/** @param {Point} point @param {number} step */
function describe(point, step) {
  const values = point.isKnown ? plots.map((plot) => `${plot.title} ${plot.value(point)}`).join(", ") : "no data";
  return [`${periodOf(point, step)}: ${values}.`, ...point.events.map((event) => event.text)].join(" ");
}

/**
 * @param {{points: Point[], step: number, total: Counts}} data
 * @param {number | undefined} cursor the index of the point whose values are shown in place of the totals
 * @param {(cursor: number | undefined) => void} moveCursor
 */
export function chart({ points, step, total }, cursor, moveCursor) {
  const last = points.length - 1;
  const current = cursor === undefined ? undefined : points[cursor];
  /** @param {number} index */
  const at = (index) => ({ left: `${(100 * (index + 0.5)) / points.length}%` });
  /** @param {number} index */
  const moveTo = (index) => moveCursor(Math.min(last, Math.max(0, index)));

  /** @param {PointerEvent} event */
  function onpointermove(event) {
    const box = /** @type {Element} */ (event.currentTarget).getBoundingClientRect();
    moveTo(Math.floor(((event.clientX - box.left) / box.width) * points.length));
  }

  /** @param {KeyboardEvent} event */
  function onkeydown(event) {
    const distance = { ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1, PageDown: -10, PageUp: 10, Home: -last, End: last }[event.key];
    if (event.key === "Escape") moveCursor(undefined);
    if (distance === undefined) return;
    event.preventDefault();
    moveTo((cursor ?? last) + distance);
  }

  const markers = points.map(({ events }, index) => {
    const kinds = Object.keys(markerKinds).filter((kind) => events.some((event) => event.kind === kind));
    const { tone, icon: name } = markerKinds[kinds[0]] ?? {};
    return tone && h("span", { class: ["marker", tone], style: at(index) }, h("span", null, icon(name), events.length > 1 && events.length));
  });
  const tip =
    current &&
    h(
      "span",
      { class: ["cursor", (cursor ?? 0) > last / 2 && "flipped"], key: "cursor", style: at(cursor ?? 0) },
      h("span", null, h("strong", null, periodOf(current, step)), current.events.slice(0, 4).map((event) => h("span", null, event.text))),
    );
  const slider = {
    class: "scrubber",
    role: "slider",
    tabindex: 0,
    "aria-label": "Time in the charts",
    "aria-valuemin": 0,
    "aria-valuemax": last,
    "aria-valuenow": cursor ?? last,
    "aria-valuetext": describe(current ?? points[last], step),
    onpointermove,
    onpointerdown: onpointermove,
    onpointerleave: (/** @type {PointerEvent} */ event) => event.pointerType === "mouse" && moveCursor(undefined),
    onblur: () => moveCursor(undefined),
    onkeydown,
  };
  const [end, span] = [points[last].time, step * points.length];
  const ticks = [4, 3, 2, 1].map((quarters) => format.clock(end - (span * quarters) / 4));
  return h(
    "div",
    { class: "chart" },
    plots.map((plot) => plotRow(plot, points, current ?? total)),
    h("div", { class: "axis", "aria-hidden": true }, [...ticks, "Now"].map((text) => h("span", null, text))),
    h("div", slider, markers, tip),
  );
}
