// The merged log of all nodes, of the daemon or of one app or connector. It follows new lines by polling.
import { advice } from "../../advice.js";
import { api, every } from "../../api.js";
import { latest, subscribe } from "../../stream.js";
import { button, emptyState, errorState, field, format, h, isAbort, keep, loadingState, notice, row, update } from "../../ui/index.js";

/** @typedef {{id: string, time_ms: number, node: string, node_id: string, level: string, message: string}} Line */
/** @typedef {{id: string, name: string, reason: string, message: string}} Missing */

const maxLines = 500;
/** How much earlier than the last request the next one starts, in seconds: more than a node may take to answer. */
const overlapSeconds = 12;

/** @type {[string, string][]} */
const levels = [["", "All levels"], ["notice", "Notices and worse"], ["warning", "Warnings and errors"], ["error", "Errors"]];
/** @type {Record<string, string>} */
const reasons = { down: "gone or stopped", unreachable: "no answer", older_version: "older version" };

/** @param {Line} line */
const keyOf = (line) => `${line.node_id} ${line.id}`;

/** @param {Line} line */
function lineView(line) {
  const tone = line.level === "error" ? "bad" : line.level === "warning" && "warn";
  const time = line.time_ms / 1000;
  const isToday = new Date(line.time_ms).toDateString() === new Date().toDateString();
  return h(
    "div",
    { class: ["log-line", tone], key: keyOf(line) },
    h("span", { class: "quiet" }, !isToday && `${format.date(time)} `, format.clock(time, true)),
    h("strong", null, line.node),
    h("span", { class: "log-text" }, tone && h("strong", { class: "toned" }, `${line.level} `), line.message),
  );
}

/**
 * One notice for all nodes with the same reason.
 * @param {Missing[]} missing
 */
function missingView(missing) {
  /** @type {Map<string, string[]>} */
  const byReason = new Map();
  for (const { name, reason, message } of missing) {
    const text = reasons[reason] ?? message;
    byReason.set(text, [...(byReason.get(text) ?? []), name]);
  }
  const lines = [...byReason].map(([text, names]) => h("p", null, `No lines from ${format.list(names)}: `, advice(text), "."));
  return lines.length > 0 && h("div", { key: "missing" }, notice("neutral", lines));
}

/**
 * @param {{app?: string, tunnel?: string, node?: string, choosesSource?: boolean, signal?: AbortSignal}} options
 *   without `app` and `tunnel` it shows Bramble's own log; `choosesSource` adds a menu for that
 * @returns {{element: HTMLElement, stop: () => void}} it polls until `stop` is called or `signal` aborts
 */
export function logViewer({ app, tunnel, node = "", choosesSource, signal: outer }) {
  const lifetime = new AbortController();
  outer?.addEventListener("abort", () => lifetime.abort());
  const { signal } = lifetime;
  const element = keep(h("div", { class: "stack" }));
  const controls = keep(h("div", { class: "filters" }));
  const box = keep(h("div", { class: "code-block log", role: "log", "aria-live": "off", "aria-label": "Log lines", tabindex: 0 }));
  const filter = { source: app ? `app ${app}` : tunnel ? `tunnel ${tunnel}` : "", node, level: "", text: "" };
  /** @type {Map<string, Line>} */
  const lines = new Map();
  /**
   * The outcome of the last request with these filters.
   * @type {{missing: Missing[]} | {error: unknown} | undefined}
   */
  let outcome;
  /**
   * When the last request started, and which nodes it lacked.
   * @type {{at: number, missing: string[]} | undefined}
   */
  let last;
  /** Counts the requests, so that only the latest one's reply is used. */
  let generation = 0;
  let isFollowing = true;
  let debounceTimer = 0;
  let ticks = 0;
  let shownChoices = "";
  let shownQuery = "";

  /** @param {Event} event */
  function oninput(event) {
    const { name, value } = /** @type {HTMLInputElement} */ (event.currentTarget);
    Object.assign(filter, { [name]: value });
    clearTimeout(debounceTimer);
    debounceTimer = setTimeout(restart, name === "text" ? 300 : 0);
  }

  function restart() {
    last = undefined;
    return fetchLines();
  }

  function toggleFollowing() {
    isFollowing = !isFollowing;
    render();
  }

  function renderControls() {
    const status = latest("status");
    /** @param {string} kind @param {{name: string}[]} [items] @returns {[string, string][]} */
    const named = (kind, items = []) => items.map(({ name }) => [`${kind} ${name}`, `${name} (${kind})`]);
    const sources = [...named("app", status?.apps), ...named("tunnel", status?.tunnels)];
    /** @type {[string, string][]} */
    const nodes = (status?.cluster.members ?? []).map((/** @type {Missing} */ { id, name }) => [id, name]);
    nodes.sort((one, other) => one[1].localeCompare(other[1], "en", { numeric: true }));
    // The status changes every second, the choices rarely.
    if (shownChoices === JSON.stringify([sources, nodes])) return;
    shownChoices = JSON.stringify([sources, nodes]);
    update(
      controls,
      choosesSource && sources.length > 0 && field("Log of", { name: "source", value: filter.source, options: [["", "Bramble"], ...sources], oninput }),
      field("Node", { name: "node", value: filter.node, options: [["", "All nodes"], ...nodes], oninput }),
      field("Level", { name: "level", options: levels, oninput }),
      field("Search", { name: "text", type: "search", maxlength: 50, oninput }),
    );
  }

  /** @param {boolean} [scrollsToEnd] */
  function render(scrollsToEnd) {
    if (!outcome) return update(element, controls, loadingState());
    if ("error" in outcome) return update(element, controls, errorState(outcome.error, restart));
    const wasAtEnd = !box.isConnected || box.scrollHeight - box.scrollTop - box.clientHeight < 24;
    const sorted = [...lines.values()].sort((one, other) => one.time_ms - other.time_ms);
    for (const line of sorted.splice(0, sorted.length - maxLines)) lines.delete(keyOf(line));
    update(box, sorted.map(lineView));
    const empty =
      filter.level || filter.text
        ? emptyState({ icon: "search", title: "No line matches", text: "Try other filters." })
        : emptyState({ icon: "terminal", title: "No lines yet", text: "New lines appear here by themselves." });
    const summary = `${format.count(sorted.length, "line")}${sorted.length === maxLines ? ", the latest" : ""}. ${isFollowing ? "New ones appear by themselves." : "Paused."}`;
    const pause = button(isFollowing ? "Pause" : "Follow", { icon: isFollowing ? "pause" : "play", small: true, onclick: toggleFollowing });
    update(element, controls, missingView(outcome.missing), sorted.length ? [box, row(h("p", { class: "grow quiet small" }, summary), pause)] : empty);
    if (wasAtEnd || scrollsToEnd) box.scrollTop = box.scrollHeight;
  }

  async function fetchLines() {
    const [attempt, previous, at] = [++generation, last, Date.now()];
    const [kind, name] = filter.source.split(" ");
    const query = { ...(kind && { [kind]: name }), node: filter.node, level: filter.level, text: filter.text, limit: maxLines };
    try {
      const maxAge = previous && Math.ceil(Math.abs(at - previous.at) / 1000) + overlapSeconds;
      /** @type {{lines: Line[], missing: Missing[], now_ms: number}} */
      const report = await api.get("/api/logs", { query: { ...query, max_age_seconds: maxAge }, signal, timeout: 60_000 });
      if (attempt !== generation) return;
      // A Pi's clock may be wrong by years.
      const offset = Date.now() - report.now_ms;
      const shift = Math.abs(offset) > 5000 ? offset : 0;
      if (!previous) lines.clear();
      const added = report.lines.filter((line) => !lines.has(keyOf(line)));
      for (const line of added) lines.set(keyOf(line), { ...line, time_ms: line.time_ms + shift });
      const missing = report.missing.map(({ id }) => id);
      // A node that is back has lines from before the last request.
      last = previous?.missing.some((id) => !missing.includes(id)) ? undefined : { at, missing };
      const isUnchanged = previous && added.length === 0 && JSON.stringify(outcome) === JSON.stringify({ missing: report.missing });
      outcome = { missing: report.missing };
      if (!isUnchanged) render(shownQuery !== JSON.stringify(query));
      shownQuery = JSON.stringify(query);
    } catch (error) {
      // The lines stay while the connection is away.
      if (isAbort(error) || attempt !== generation || previous) return;
      outcome = { error };
      render();
    }
  }

  renderControls();
  render();
  subscribe("status", renderControls, signal);
  // For a program's log, each request starts a process on each node, so ask less often.
  fetchLines().then(() => every(2000, signal, () => isFollowing && (!filter.source || ++ticks % 5 === 0) && fetchLines()));
  return { element, stop: () => lifetime.abort() };
}
