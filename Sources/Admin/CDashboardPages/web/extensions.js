// What features add to the frame. Each feature's index.js calls `register` before main.js runs. Modules that it imports
// run even earlier, so read the extensions in functions, not at the top level of a module. This module uses no DOM.

/** @typedef {import("./types.js").Status} Status */
/** @typedef {import("./types.js").OutsideReport} OutsideReport */
/** @typedef {import("./pages/guides/steps.js").Result} Result */
/** @typedef {import("./ui/dom.js").Child} Child */
/** @typedef {(release: string | undefined, name: string) => Child} PreviewButtons the button that opens this draft, if the site has it */

/**
 * A section of the settings.
 * @typedef {object} Section
 * @property {string} [title] if it isn't the section's name
 * @property {string} [synonyms] everyday words that the search finds it by
 * @property {string} [href] the page on which entries are added, if that isn't the list of all settings
 * @property {import("./pages/settings/entries.js").Options} [form] for a repeated section whose entries are in that list
 * @property {import("./pages/settings/questions.js").Questions} questions
 * @property {Record<string, Partial<import("./pages/settings/store.js").Field>>} [fields] what the table doesn't say about them, by key
 * @property {(table: import("./pages/settings/store.js").Settings) => number[]} [ports] those that its entries use
 */

/**
 * A page, a section of the page Settings, or a guide.
 * @typedef {object} View
 * @property {string} name its segment in the URL's fragment
 * @property {string} title
 * @property {(page: import("./router.js").Page) => unknown} show
 */

/**
 * The parts of a guide that let visitors in, and test that from outside.
 * @typedef {object} OutsideSteps
 * @property {(name: string | undefined, signal: AbortSignal) => Promise<OutsideReport & {ipv4?: string}>} checkOutside
 * @property {(report: OutsideReport | null, subjects: RegExp) => Result | null} findingsResult
 * @property {(report: OutsideReport) => Result} verdictResult
 * @property {(ports: string, test: Child, tunnelGuide?: string) => Child} forwardPorts
 */

/**
 * What the drop box shows in place of an upload. `publish` sends the dropped files to an app, and `publishSite`
 * publishes what `read` returns.
 * @typedef {(actions: {publish: (app: string) => void, publishSite: (read: import("./upload.js").Reader) => void, cancel: () => void}) => Child} Proposal
 */
/**
 * What the drop box asks a feature.
 * @typedef {object} ProgramDrops
 * @property {(source: import("./upload/sources.js").Source, app: string | undefined, signal: AbortSignal) => Promise<Proposal | undefined>} propose
 *   before the upload. Without `app`, the files are for a new one
 * @property {(source: import("./upload/sources.js").Source, site: string | undefined, signal: AbortSignal) => Promise<Proposal | undefined>} proposeBuild
 *   before the upload of a site
 * @property {(error: unknown, app: string) => Proposal | undefined} remedy for an upload that has failed
 * @property {(status: Status, app: string) => Child} progress while the node works on the upload
 */

/**
 * @typedef {object} Extension
 * @property {number} order where several features add to one list, lower numbers come first
 * @property {import("./advice-rules.js").Advice} [advice]
 * @property {View & {icon: import("./ui/icons.js").IconName, adminOnly?: boolean}} [page] in the navigation
 * @property {View & {text?: string}} [settingsPage] with `text`, the search of all settings finds it
 * @property {View & {icon: import("./ui/icons.js").IconName, text: string}} [guide]
 * @property {Record<string, () => unknown>} [fixes] what the button of a condition does, by the action's name in Fix.swift
 * @property {(signal: AbortSignal) => Child} [overviewCard]
 * @property {() => Child} [nodesButton] in the header of the page Nodes, for the admin
 * @property {(signal: AbortSignal) => Child} [restoreView] for a new cluster that starts from a backup
 * @property {Record<string, Section>} [sections] by their names in bramble.toml
 * @property {Record<string, {icon: import("./ui/icons.js").IconName, group: string}>} [events] by kind; `group` is the label of a filter
 * @property {string} [credentials] its name in the list of the credentials that a following home can get
 * @property {string} [statusList] the key of a list in the status whose entries belong to a site or an app. Conditions with this
 *   page are shown on the entry's page, and "#/sites/KEY/NAME" leads there
 * @property {(status: Status, site: string | undefined, previewButtons: PreviewButtons) => {above?: Child, below?: Child}} [siteCards]
 *   above and below a site's drafts and releases
 * @property {(status: Status, app: string, exists: boolean) => Child} [appCards] on an app's page, which may be that of a removed app
 * @property {ProgramDrops} [programDrops]
 * @property {OutsideSteps} [outsideSteps] for other features' guides
 * @property {{unsharedName: string, connectorResult: (tunnel: import("./types.js").Tunnel) => Result}} [linkTunnel] for the link between homes
 * @property {(options: {app?: string, tunnel?: string, node?: string, choosesSource?: boolean, signal?: AbortSignal}) => {element: HTMLElement}} [logViewer]
 */

/** @type {Extension[]} */
export const extensions = [];

/** @param {Extension} extension */
export function register(extension) {
  extensions.push(extension);
  extensions.sort((one, other) => one.order - other.order);
}

/**
 * What one feature registers for the pages of others. Throws if none has.
 * @template {keyof Extension} Hook
 * @param {Hook} hook
 */
export function provided(hook) {
  const value = extensions.find((extension) => extension[hook])?.[hook];
  if (!value) throw new Error(`This page needs a feature that this build of Bramble doesn't have (${hook}). The other pages still work.`);
  return value;
}

/** @returns {Record<string, Section>} */
export const featureSections = () => Object.assign({}, ...extensions.map(({ sections }) => sections));

/** @param {string} kind */
export const featureEvent = (kind) => extensions.find(({ events }) => events?.[kind])?.events?.[kind];

/** @param {Status} status @param {string} app @param {boolean} exists */
export const featureAppCards = (status, app, exists) => extensions.map(({ appCards }) => appCards?.(status, app, exists));

export const programDrops = () => extensions.find((extension) => extension.programDrops)?.programDrops;

/** The keys of the status's lists whose entries belong to a site or an app. */
export const statusLists = () => extensions.flatMap(({ statusList }) => statusList ?? []);
