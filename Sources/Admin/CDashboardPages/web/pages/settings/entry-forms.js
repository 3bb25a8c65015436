// For each repeated section: which fields its dialog asks for, and how the others are chosen.
import { featureSections } from "../../extensions.js";
import { lines } from "./control.js";
import { settingAt } from "./store.js";

/** @typedef {import("./entries.js").Entry} Entry */

/**
 * Sorts the addresses of an app into `path`, `names` and `routes`. A first part without a dot or a scheme starts a path.
 * @param {string} text @returns {Entry}
 */
function splitAddresses(text) {
  /** @type {string[][]} */
  const [paths, names, routes] = [[], [], []];
  for (const line of lines(text)) {
    const [, scheme, host, path] = /^(https?:\/\/)?([^/]*?)(?::\d+)?(\/.*|)$/is.exec(line) ?? [];
    if (!scheme && !host.includes(".")) paths.push(line.replace(/^\/?/, "/"));
    else if (path.length > 1) routes.push(host + path);
    else names.push(host);
  }
  if (paths.length > 1) throw new Error(`An app can have only one path without a name. Put a name before the others, such as example.org${paths[1]}.`);
  return { path: paths[0], names: names.length > 0 ? names : undefined, routes: routes.length > 0 ? routes : undefined };
}

/**
 * The inverse of `splitAddresses`.
 * @param {Entry} app
 */
const joinAddresses = ({ path, names = [], routes = [] }) =>
  [path || [], [names, routes].flat().map((address) => (/^[^/]*\./.test(address) ? address : `http://${address}`))].flat().join("\n");

/**
 * The first port from `first` that no setting uses.
 * @param {import("./store.js").Settings} table @param {number} first
 */
export function unusedPort(table, first) {
  /** @param {string} section @returns {[string, Entry][]} */
  const entries = (section) => Object.entries(settingAt(table, section)?.value ?? {});
  const used = [
    table.settings.filter(({ key }) => key === "port").map(({ value }) => value),
    // With an image, the port is inside the container.
    entries("app").flatMap(([, { port, image }]) => (image ? [] : port)),
    entries("service").flatMap(([port, { to }]) => [Number(port), to]),
    Object.values(featureSections()).flatMap(({ ports }) => ports?.(table) ?? []),
  ].flat();
  let port = first;
  while (used.includes(port)) port++;
  return port;
}

/** @type {Record<string, import("./entries.js").Options>} */
export const entryForms = {
  app: {
    section: "app",
    noun: "app",
    keys: [["path", "image", "port"]],
    combined: { keys: ["path", "names", "routes"], join: joinAddresses, split: splitAddresses },
    choose: (table) => ({ port: unusedPort(table, 8000) }),
    // A port on the Pis means nothing inside a container, nor the other way round.
    derive: ({ image = "" }, app, table) => ({ port: !image.trim() === !app.image ? app.port : app.image && unusedPort(table, 8000) }),
    suggestName: ({ path }) => lines(path)[0]?.split("/").filter(Boolean).at(-1)?.replace(/^www\./i, "").split(".")[0] ?? "",
  },
  service: { section: "service", noun: "service", keys: [["port", "image"]], text: "A program such as a database. Bramble runs it from an image, or you run it on your Pis yourself." },
  sites: { section: "sites", noun: "site", keys: [["host"]] },
};
