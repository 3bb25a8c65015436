// The table of settings with their values, shared by all forms on a page.
import { api } from "../../api.js";
import { subscribe } from "../../stream.js";
import { errorState, h, loadingState, update } from "../../ui/index.js";

/**
 * A setting, or one key of a repeated section.
 * @typedef {object} Field
 * @property {string} key
 * @property {"boolean" | "integer" | "duration" | "size" | "choice" | "string" | "list" | "string_or_list" | "table" | "sections"} type
 * @property {string} help in Markdown
 * @property {boolean} secret
 * @property {boolean} required
 * @property {string} [min]
 * @property {string} [max]
 * @property {string[]} [choices]
 * @property {any} [default]
 * @property {string} [default_text]
 * @property {string} [label] from questions.js
 * @property {string} [placeholder]
 * @property {Record<string, string>} [choiceLabels]
 * @property {boolean} [isURL] for a secret whose key isn't `url`
 */
/**
 * @typedef {Field & {
 *   path: string, value?: any, is_default: boolean, per_node: boolean, needs_restart: boolean, can_lock_out: boolean,
 *   not_in_force?: string, fields?: Field[], identity?: string,
 * }} Setting
 * @typedef {{id: string, seconds_left: number, paths: string[]}} Provisional
 * @typedef {{node: string, revision: number, settings: Setting[], toml: string, provisional?: Provisional}} Settings
 */

/** @param {AbortSignal} [signal] @returns {Promise<Settings>} */
export async function loadSettings(signal) {
  const table = await api.get("/api/settings", { signal });
  return { ...table, settings: table.settings.map((/** @type {any} */ setting) => ({ ...setting.schema, ...setting })) };
}

/** @type {Set<(table: Settings | null, error?: unknown) => void>} */
const listeners = new Set();
let latest = 0;

/** Loads the settings again, for all that watch them. */
export async function refreshSettings() {
  const attempt = ++latest;
  // Calls in the same task share one request.
  await null;
  if (attempt !== latest || listeners.size === 0) return;
  const [table, error] = await loadSettings().then((value) => [value], (failure) => [null, failure]);
  if (attempt === latest) for (const listener of listeners) listener(table, error);
}

/**
 * Calls `listener` with the settings, and again after each change by anybody.
 * @param {(table: Settings | null, error?: unknown) => void} listener @param {AbortSignal} signal
 */
export function watchSettings(listener, signal) {
  listeners.add(listener);
  signal.addEventListener("abort", () => listeners.delete(listener));
  subscribe("event", (event) => event.kind === "settings" && refreshSettings(), signal);
  subscribe("connection", (state) => state === "live" && refreshSettings(), signal);
  refreshSettings();
}

/**
 * An element that shows `view` of the settings. It has the loading and error states, and keeps its content if a later
 * request fails.
 * @param {AbortSignal} signal @param {(table: Settings) => import("../../ui/dom.js").Child} view
 */
export function settingsView(signal, view) {
  const element = h("div", { class: "stack" });
  /** @type {Settings | null} */
  let current = null;
  const render = () => current && update(element, view(current));
  update(element, loadingState());
  watchSettings((table, error) => {
    current = table ?? current;
    if (current) render();
    else update(element, errorState(error, refreshSettings));
  }, signal);
  return { element, render };
}

/** @param {Settings} table @param {string} path */
export const settingAt = (table, path) => table.settings.find((setting) => setting.path === path);
