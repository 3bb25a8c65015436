// Shows the steps of an upload, and which Pis have the release.
import { siteURL } from "../site-url.js";
import { latest } from "../stream.js";
import { format, h, icon, meter } from "../ui/index.js";

/**
 * @typedef {object} Release
 * @property {string} release its ID
 * @property {number} [number]
 * @property {boolean} current
 * @property {boolean} [draft]
 * @property {string[]} [closed_paths]
 * @property {number} [time]
 * @property {string} origin
 * @property {string} [commit] its first digits, if a source has built the release
 * @property {string} [subject] the commit's
 * @property {number} files
 * @property {number} bytes
 * @property {string[]} nodes the names of those that have it
 * @property {string[]} [full] the names of those without room for it
 */

const maxSingleChips = 12;

/**
 * The releases of an app, a host's site or the main site.
 * @param {import("../types.js").Status | undefined} status @param {{site?: string, app?: string}} target @returns {Release[]}
 */
export function releasesOf(status, { site, app }) {
  /** @param {{name: string}} item */
  const isTarget = ({ name }) => name === (app ?? site);
  return (app ? status?.apps?.find(isTarget) : site ? status?.site.hosts?.find(isTarget) : status?.site)?.releases ?? [];
}

/**
 * The URL of a draft, with the address of this page. The browser may not know the cluster's name.
 * @param {string} url
 */
export const previewURL = (url) => siteURL(undefined, new URL(url).pathname);

/**
 * A chip for each Pi. In a large cluster, those that have the release share one.
 * @param {Release | undefined} release @param {string} [awayText]
 */
export function nodeChips(release, awayText = "gets it when it's back") {
  /** @type {import("../types.js").Member[]} */
  const members = latest("status")?.cluster.members ?? [];
  /** @param {import("../types.js").Member} member */
  function chip({ id, name, state }) {
    const [tone, mark, text] = release?.nodes.includes(name)
      ? ["good", icon("check"), "has it"]
      : state === "dead" || state === "left"
        ? ["neutral", icon("power"), awayText]
        : release?.full?.includes(name)
          ? ["bad", icon("card"), "has no room"]
          : ["accent", h("span", { class: "spinner" }), "is getting it"];
    return h("li", { class: ["node-chip", tone], key: id }, mark, h("span", null, h("strong", null, name), " ", text));
  }
  const sorted = [...members].sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
  const grouped = members.length > maxSingleChips ? (release?.nodes ?? []) : [];
  return h(
    "ul",
    { class: "plain-list row", "aria-label": "Pis", key: "chips" },
    grouped.length > 0 && h("li", { class: "node-chip good", key: "group" }, icon("check"), `On ${format.count(grouped.length, "Pi")}`),
    sorted.filter((member) => !grouped.includes(member.name)).map(chip),
  );
}

/** @param {import("./transfer.js").Progress} progress @param {Release | undefined} release */
export function steps({ step, fraction, missing, isRetrying }, release) {
  const sizes = missing && [missing.files && format.count(missing.files, "new file"), format.bytes(missing.bytes)];
  const sending = isRetrying ? "The connection broke. Trying again…" : (sizes?.filter(Boolean).join(", ") ?? "Finding out what's new");
  const list = [
    ["read", "Read your files", "On this device"],
    ["send", "Send them", sending],
    ["copy", "Each Pi gets them", ""],
  ];
  const current = list.findIndex(([name]) => name === step);
  return h(
    "ol",
    { class: "plain-list upload-steps" },
    list.map(([name, title, text], index) =>
      h(
        "li",
        { class: index < current ? "good" : index === current ? "accent" : "neutral", "aria-current": index === current ? "step" : null },
        h("span", { class: "tile" }, index < current ? icon("check") : index + 1),
        h(
          "div",
          { class: "grow" },
          h("strong", null, title),
          index === current &&
            (name === "copy" ? nodeChips(release) : [meter(fraction, { label: title, progress: true }), h("p", { class: "quiet small" }, text)]),
        ),
      ),
    ),
  );
}
