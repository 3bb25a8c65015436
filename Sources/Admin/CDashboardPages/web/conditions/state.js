// The status's conditions, and the page that each belongs to.
import { allPlaces, places } from "../advice-rules.js";
import { isNew } from "../app-state.js";
import { statusLists } from "../extensions.js";
import { placeOf } from "../pages/deploy/parts.js";
import { href } from "../router.js";
import { latest } from "../stream.js";

/** @typedef {import("../types.js").Condition} Condition */
/** @typedef {import("../types.js").Status} Status */

/**
 * Fragments that show the conditions of another one.
 * @type {Record<string, string>}
 */
const aliases = { "#/settings/general": "#/settings", "#/settings/toml": "#/settings" };

/** @returns {Condition[]} those that aren't dismissed, worst first */
export const activeConditions = () => latest("status")?.conditions?.filter((/** @type {Condition} */ { dismissed }) => !dismissed) ?? [];

/**
 * Whether the frame shows this condition. If not, it may not be due yet, or be hidden by its cause.
 * @param {string} code @param {string} [name]
 */
export const isReported = (code, name) => activeConditions().some((each) => each.code === code && (name === undefined || each.name === name));

/** @param {Condition} condition @returns {import("../ui/layout.js").Tone} */
export const toneOf = ({ severity }) => (severity === "outage" ? "bad" : severity === "advice" ? "accent" : "warn");

/** @param {Condition} condition */
const pageFragment = ({ page }) => (allPlaces()[page] ?? places.nodes)[0];

/**
 * The fragment of the condition's app or of its entry in a feature's list, or else of its page.
 * @param {Condition} condition @param {Status} status
 */
export function fragmentOf(condition, status) {
  const { page, subject } = condition;
  /** @type {import("../pages/deploy/parts.js").Entry[] | undefined} */
  const entries = ["apps", ...statusLists()].includes(page) ? status[page] : [];
  const entry = entries?.find(({ name }) => name === subject);
  return !entry ? pageFragment(condition) : page === "apps" ? href("apps", subject) : placeOf(entry);
}

/** @param {Condition} condition @param {Status} status @param {string} fragment without a query */
export function belongsTo(condition, status, fragment) {
  const own = fragmentOf(condition, status);
  // A new app's page shows the next step instead.
  if (condition.code === "app_down" && fragment === own && status.apps?.some((/** @type {import("../app-state.js").App} */ app) => app.name === condition.subject && isNew(app))) return false;
  const hasTabs = condition.page === "sites" || condition.page === "apps";
  return [own, pageFragment(condition)].includes(aliases[fragment] ?? fragment) || (hasTabs && fragment.startsWith(`${own}/`));
}
