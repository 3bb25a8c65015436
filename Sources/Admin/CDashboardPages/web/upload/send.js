// Sends a body with progress, which fetch can't report, and repeats uploads through a takeover.
import { APIError, sleep } from "../api.js";
import { session } from "../session.js";
import { subscribe } from "../stream.js";

/** How long the cluster may be unreachable before an upload fails. */
const maxOutageMilliseconds = 60_000;

/**
 * Posts `body`, and returns the reply's text.
 * @param {string} path @param {Record<string, string | boolean | undefined>} query @param {Blob} body
 * @param {AbortSignal} signal @param {(fraction: number) => void} [onprogress] @param {Record<string, string>} [headers]
 * @returns {Promise<string>}
 */
export function post(path, query, body, signal, onprogress, headers = {}) {
  signal.throwIfAborted();
  const request = new XMLHttpRequest();
  const lifetime = new AbortController();
  signal.addEventListener("abort", () => request.abort(), { signal: lifetime.signal });
  const parameters = Object.entries(query).flatMap(([name, value]) => (value ? [[name, String(value)]] : []));
  request.open("POST", `${path}?${new URLSearchParams(parameters)}`);
  for (const [name, value] of Object.entries({ ...headers, Authorization: `Bearer ${session.token}` })) request.setRequestHeader(name, value);
  request.upload.onprogress = (event) => onprogress?.(event.loaded / (event.total || 1));
  request.send(body);
  // An unplugged node doesn't close the connection. The stream shows that another node answers now.
  let node = "";
  subscribe(
    "status",
    (status) => {
      node ||= status.node.id;
      if (node !== status.node.id) request.abort();
    },
    lifetime.signal,
  );
  return new Promise((resolve, reject) => {
    request.onloadend = () => {
      lifetime.abort();
      if (signal.aborted) reject(new DOMException("Aborted", "AbortError"));
      else if (request.status === 200) resolve(request.responseText);
      else reject(failure(request));
    };
  });
}

/** @param {XMLHttpRequest} request */
function failure({ status, responseText }) {
  try {
    const { code, message, folder, start_pages: startPages } = JSON.parse(responseText).error;
    if (code === "unauthorized") session.set(null);
    return Object.assign(new APIError(status, code, message), { folder, startPages });
  } catch {
    const message = "The upload broke off. Check that the Pis have power. If you have changed a file meanwhile, choose the files again.";
    return new APIError(0, "unreachable", message);
  }
}

/**
 * Runs `attempt` again while the connection breaks or the node is busy. An attempt calls `succeeded` whenever the
 * node has answered, which restarts the time limit.
 * @template T
 * @param {(succeeded: () => void) => Promise<T>} attempt @param {() => void} onretry @param {AbortSignal} signal
 */
export async function withRetries(attempt, onretry, signal) {
  let failures = 0;
  let failingSince = 0;
  for (;;) {
    try {
      return await attempt(() => {
        failures = 0;
      });
    } catch (error) {
      if (failures++ === 0) failingSince = performance.now();
      const isTemporary = error instanceof APIError && [0, 503].includes(error.status);
      if (!isTemporary || performance.now() - failingSince > maxOutageMilliseconds) throw error;
    }
    onretry();
    await sleep(Math.min(100 * 2 ** failures, 3000), signal);
  }
}
