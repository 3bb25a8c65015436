// What features add to the frame. Each feature's index.js calls `register` before main.js runs. Modules that it imports
// run even earlier, so read the extensions in functions, not at the top level of a module. This module uses no DOM.

/** @typedef {import("./types.js").Status} Status */
/** @typedef {import("./ui/dom.js").Child} Child */

/**
 * A repeated section of the settings.
 * @typedef {object} Section
 * @property {string} title
 * @property {import("./pages/settings/entries.js").Options} form
 * @property {import("./pages/settings/questions.js").Questions} questions
 */

/**
 * @typedef {object} Extension
 * @property {number} order where several features add to one list, lower numbers come first
 * @property {import("./advice-rules.js").Advice} [advice]
 * @property {Record<string, Section>} [sections] by their names in bramble.toml
 * @property {Record<string, {icon: import("./ui/icons.js").IconName, group: string}>} [events] by kind; `group` is the label of a filter
 * @property {string} [credentials] its name in the list of the credentials that a following home can get
 * @property {string} [statusList] the key of a list in the status whose entries belong to a site or an app. Conditions with this
 *   page are shown on the entry's page, and "#/sites/KEY/NAME" leads there
 * @property {(status: Status, site: string | undefined) => {above?: Child, below?: Child}} [siteCards] above and below a site's drafts and releases
 */

/** @type {Extension[]} */
export const extensions = [];

/** @param {Extension} extension */
export function register(extension) {
  extensions.push(extension);
  extensions.sort((one, other) => one.order - other.order);
}

/** @returns {Record<string, Section>} */
export const featureSections = () => Object.assign({}, ...extensions.map(({ sections }) => sections));

/** @param {string} kind */
export const featureEvent = (kind) => extensions.find(({ events }) => events?.[kind])?.events?.[kind];

/** The keys of the status's lists whose entries belong to a site or an app. */
export const statusLists = () => extensions.flatMap(({ statusList }) => statusList ?? []);
