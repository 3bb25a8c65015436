// Live data: one stream of server-sent events for all subscribers. It is closed while the tab is hidden.
import { request, retryPending, sleep } from "./api.js";

/** The server sends a comment twice a second. An unplugged node doesn't close the connection: it only falls silent. */
const maxSilenceMilliseconds = 1500;
/** The topics whose values add to the earlier ones. All others are states, of which the latest is replayed. */
const eventTopics = new Set(["event", "admin_event"]);

/** @type {Map<string, Set<(value: any) => void>>} */
const subscribers = new Map();
/** @type {Map<string, any>} */
const latestValues = new Map();
/** @type {{topics: string, controller: AbortController} | undefined} */
let open;

/** @param {string} topic @param {any} value */
function publish(topic, value) {
  if (!eventTopics.has(topic)) latestValues.set(topic, value);
  for (const listener of [...(subscribers.get(topic) ?? [])]) {
    try {
      listener(value);
    } catch (error) {
      reportError(error);
    }
  }
}

/** @param {"live" | "reconnecting"} state */
function setConnection(state) {
  const previous = latestValues.get("connection");
  if (previous === state) return;
  if (previous === "live") retryPending();
  publish("connection", state);
}

/**
 * Calls `listener` with each value of `topic` until `signal` aborts, starting with the latest known one.
 * The topic "connection" is local, with the values "live" and "reconnecting".
 * @param {string} topic @param {(value: any) => void} listener @param {AbortSignal} signal
 */
export function subscribe(topic, listener, signal) {
  if (signal.aborted) return;
  const listeners = subscribers.get(topic) ?? new Set();
  subscribers.set(topic, listeners.add(listener));
  signal.addEventListener("abort", () => {
    listeners.delete(listener);
    setTimeout(reconcile);
  });
  setTimeout(reconcile);
  if (latestValues.has(topic)) listener(latestValues.get(topic));
}

/**
 * The latest value of a topic that has a subscriber. "status" always has one.
 * @param {string} topic
 */
export const latest = (topic) => latestValues.get(topic);

/** Opens the stream for exactly the topics that have subscribers. */
function reconcile() {
  for (const [topic, listeners] of subscribers) {
    if (listeners.size > 0) continue;
    subscribers.delete(topic);
    latestValues.delete(topic);
  }
  const names = document.hidden ? [] : [...subscribers.keys()].filter((topic) => topic !== "connection");
  const topics = names.sort().join(",");
  if (topics === open?.topics) return;
  open?.controller.abort();
  open = { topics, controller: new AbortController() };
  if (topics) stayConnected(topics, open.controller.signal);
}
document.addEventListener("visibilitychange", reconcile);

/** @param {string} topics @param {AbortSignal} signal */
async function stayConnected(topics, signal) {
  for (let failures = 0; !signal.aborted; failures++) {
    const start = performance.now();
    await read(topics, signal, maxSilenceMilliseconds * Math.min(failures + 1, 4)).catch(() => {});
    if (signal.aborted) return;
    if (latestValues.get("connection") === "live" && performance.now() - start > 1000) failures = 0;
    setConnection("reconnecting");
    await sleep(Math.min(100 * failures ** 2, 3000));
  }
}

/**
 * Reads one connection until it ends.
 * @param {string} topics @param {AbortSignal} outer @param {number} timeout
 */
async function read(topics, outer, timeout) {
  const connection = new AbortController();
  const abort = () => connection.abort();
  outer.addEventListener("abort", abort, { signal: connection.signal });
  let timer = 0;
  try {
    const response = await request("GET", "/api/stream", undefined, { query: { topics }, signal: connection.signal, retry: false, timeout });
    if (!response.body) return;
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    for (let pending = ""; ; ) {
      timer = setTimeout(abort, maxSilenceMilliseconds);
      const { value, done } = await reader.read();
      clearTimeout(timer);
      if (done || outer.aborted) return;
      setConnection("live");
      const messages = (pending + value).split("\n\n");
      pending = messages.pop() ?? "";
      for (const message of messages) {
        const [, topic, data] = /^event: ?(.*)\ndata: ?([^\n]*)/m.exec(message) ?? [];
        if (topic) publish(topic, JSON.parse(data));
      }
    }
  } finally {
    clearTimeout(timer);
    abort();
  }
}
