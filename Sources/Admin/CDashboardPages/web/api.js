// Requests to the JSON API. Those that are safe to repeat are retried, so that they survive a takeover.
import { session } from "./session.js";

const retryMilliseconds = 12_000;

/** An error reply. If no reply came, `status` is 0 and `code` is "unreachable". */
export class APIError extends Error {
  /** @param {number} status @param {string} code @param {string} message @param {any} [body] the whole reply */
  constructor(status, code, message, body) {
    super(message);
    this.status = status;
    this.code = code;
    this.body = body;
  }
}

/**
 * @typedef {object} Options
 * @property {Record<string, string | number | boolean | null | undefined>} [query] empty values are left out
 * @property {AbortSignal} [signal]
 * @property {boolean} [retry] whether the request is safe to repeat; by default only GET is
 * @property {number} [timeout] for each attempt until the reply's head, in ms: 10 s for GET, otherwise 120 s; 0 for none
 * @property {Record<string, string>} [headers]
 */

/**
 * Resolves after a time, or rejects when `signal` aborts.
 * @param {number} milliseconds @param {AbortSignal} [signal]
 */
export function sleep(milliseconds, signal) {
  return new Promise((resolve, reject) => {
    const abort = () => reject(new DOMException("Aborted", "AbortError"));
    if (signal?.aborted) abort();
    signal?.addEventListener("abort", abort, { once: true });
    setTimeout(() => resolve(signal?.removeEventListener("abort", abort)), milliseconds);
  });
}

/**
 * The attempts that may be repeated and have no reply yet.
 * @type {Set<AbortController>}
 */
const repeatable = new Set();

/** Repeats the pending requests now. A node that was unplugged doesn't close its connections. */
export function retryPending() {
  for (const attempt of repeatable) attempt.abort();
}

/** @param {string} method @param {string} path @param {unknown} body @param {Options} options */
async function attempt(method, path, body, options) {
  const { query = {}, signal, retry, timeout = method === "GET" ? 10_000 : 120_000 } = options;
  const url = new URL(path, location.href);
  for (const [name, value] of Object.entries(query)) if ((value ?? "") !== "") url.searchParams.set(name, String(value));
  const isRaw = body === undefined || body instanceof Blob || body instanceof ArrayBuffer || ArrayBuffer.isView(body);
  const token = session.token;
  const headers = {
    ...(token && { Authorization: `Bearer ${token}` }),
    ...(!isRaw && { "Content-Type": "application/json" }),
    ...options.headers,
  };
  const controller = new AbortController();
  const timer = timeout ? setTimeout(() => controller.abort(), timeout) : undefined;
  if (retry) repeatable.add(controller);
  let response;
  try {
    response = await fetch(url, {
      method,
      headers,
      body: isRaw ? /** @type {BodyInit} */ (body) : JSON.stringify(body),
      cache: "no-store",
      signal: /** @type {any} */ (AbortSignal).any(signal ? [controller.signal, signal] : [controller.signal]),
    });
  } catch (error) {
    throw signal?.aborted ? error : unreachable(retry || method === "GET");
  } finally {
    clearTimeout(timer);
    repeatable.delete(controller);
  }
  if (response.ok) return response;
  const reply = await response.json().catch(() => null);
  const { code = "unexpected", message = `The node answered with error ${response.status}. Try again.` } = reply?.error ?? {};
  if (code === "unauthorized" && token === session.token) session.set(null);
  throw new APIError(response.status, code, message, reply);
}

/** @param {boolean} isRepeatable */
function unreachable(isRepeatable) {
  const message = isRepeatable
    ? "No Pi answers at this address. Check that they have power and that you're on their network."
    : "The connection broke before the answer came. Check whether it worked, and try again if it didn't.";
  return new APIError(0, "unreachable", message);
}

/**
 * Sends a request and returns the successful response. A Blob or buffer is sent as it is, any other body as JSON.
 * @param {string} method @param {string} path @param {unknown} [body] @param {Options} [options]
 * @returns {Promise<Response>}
 */
export async function request(method, path, body, options = {}) {
  const retry = options.retry ?? method === "GET";
  const deadline = performance.now() + retryMilliseconds;
  for (let delay = 100; ; delay = Math.min(2 * delay, 1500)) {
    try {
      return await attempt(method, path, body, { ...options, retry });
    } catch (error) {
      const isTemporary = error instanceof APIError && (error.code === "not_ready" || (retry && error.status === 0));
      if (!isTemporary || performance.now() > deadline) throw error;
    }
    await sleep(delay, options.signal);
  }
}

/** @param {string} method @param {string} path @param {unknown} body @param {Options} [options] @returns {Promise<any>} */
async function json(method, path, body, options) {
  const response = await request(method, path, body, options);
  const text = await response.text().catch((error) => {
    throw options?.signal?.aborted ? error : unreachable(method === "GET");
  });
  return text ? JSON.parse(text) : null;
}

/** Each method returns the reply's JSON, or throws an `APIError`. */
export const api = {
  /** @param {string} path @param {Options} [options] */
  get: (path, options) => json("GET", path, undefined, options),
  /** @param {string} path @param {unknown} [body] @param {Options} [options] */
  post: (path, body, options) => json("POST", path, body, options),
  /** @param {string} path @param {unknown} [body] @param {Options} [options] */
  put: (path, body, options) => json("PUT", path, body, options),
  /** @param {string} path @param {unknown} [body] @param {Options} [options] */
  patch: (path, body, options) => json("PATCH", path, body, options),
  /** @param {string} path @param {Options} [options] */
  delete: (path, options) => json("DELETE", path, undefined, options),
};

/**
 * Has the browser save a file.
 * @param {Blob | string} content or its URL @param {string} name
 */
export function saveFile(content, name) {
  const link = document.createElement("a");
  link.href = content instanceof Blob ? URL.createObjectURL(content) : content;
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

/**
 * Saves the reply to a GET request as a file.
 * @param {string} path @param {string} name @param {Options} [options]
 */
export async function download(path, name, options) {
  const response = await request("GET", path, undefined, { timeout: 120_000, ...options });
  saveFile(await response.blob(), name);
}

/**
 * Calls `action` at an interval until `signal` aborts, but not while the tab is hidden. `action` handles its errors.
 * @param {number} milliseconds @param {AbortSignal} signal @param {() => unknown} action
 */
export async function every(milliseconds, signal, action) {
  while (await sleep(milliseconds, signal).then(() => true, () => false)) {
    if (!document.hidden) await action();
  }
}
