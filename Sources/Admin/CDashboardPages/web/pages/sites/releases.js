// The table of a site's or a program's releases, and its buttons.
import { api, download } from "../../api.js";
import { latest } from "../../stream.js";
import { badge, button, confirmDialog, format, h, row, table, toast } from "../../ui/index.js";

/** @typedef {import("../../upload/progress.js").Release} Release */

/** @param {Release} release */
export const releaseName = ({ number, draft, release }) => `${draft ? "Draft" : "Release"} ${number ?? release.slice(0, 8)}`;

/** @param {string} id @param {string} [subject] */
export const commitLine = (id, subject) => h("span", { class: "commit" }, h("code", null, id.slice(0, 7)), " ", h("bdi", null, subject));

/**
 * Where a release is from. A preview's origin also names its branch.
 * @param {Release} [release]
 */
export const originOf = (release) => (release?.commit && !release.draft ? commitLine(release.commit, release.subject) : release?.origin || "the site folder on the card");

/**
 * @param {string} label @param {Release[]} releases
 * @param {((release: Release) => import("../../ui/dom.js").Child) | false} actions @param {boolean} [isProgram] it's one packed file
 * @param {boolean} [isLive] false while no Pi answers with the current release
 */
export function releaseTable(label, releases, actions, isProgram, isLive = true) {
  const total = latest("status").cluster.members.length;
  /** @param {import("../../ui/dom.js").Child} first @param {import("../../ui/dom.js").Child} second */
  const lines = (first, second) => h("div", null, h("div", null, first), h("div", { class: "quiet small" }, second));
  return table({
    label,
    rows: releases,
    key: (release) => `${release.number} ${release.release}`,
    columns: [
      {
        title: "Name",
        cell: (release) =>
          lines(
            h("span", { class: "nowrap" }, h("strong", null, releaseName(release)), " ", release.current && (isLive ? badge("Live", "good") : badge("Current"))),
            release.number && h("code", null, release.release.slice(0, 8)),
          ),
      },
      {
        title: "Published",
        // A Pi whose clock isn't set records no time.
        cell: (release) => {
          const [time, source] = [release.time, originOf(release)];
          return time ? lines(h("span", { title: format.dateTime(time) }, format.since(time)), source) : source;
        },
      },
      { title: "Size", kind: "number", cell: ({ files, bytes }) => lines(format.bytes(bytes), !isProgram && format.count(files, "file")) },
      { title: "Pis", kind: "number", cell: ({ nodes, full }) => lines(h("span", { title: nodes.join(", ") }, `${nodes.length} of ${total}`), full && `${full.length} without room`) },
      actions && { title: "Actions", kind: "actions", cell: (release) => row(actions(release)) },
    ],
  });
}

/**
 * "Make it live" for a draft, otherwise "Roll back".
 * @param {Release} release @param {{site?: string, app?: string}} target
 */
export function makeLiveButton(release, { site, app }) {
  const name = releaseName(release).toLowerCase();
  async function action() {
    const base = app ? `/api/apps/${encodeURIComponent(app)}` : "/api/site";
    const { message } = await api.post(`${base}/releases/${release.release}/publish`, undefined, { query: { site } });
    toast(format.sentence(message));
  }
  const [confirm, label] = release.draft ? ["Make it live", `Make it live: ${name}`] : ["Roll back", `Roll back to ${name}`];
  const text = app
    ? "The Pis change to it one after the other. If it doesn't answer, they keep what they run now."
    : "Visitors get it as a new release. The current release stays in the list, so you can undo this.";
  const onclick = () => confirmDialog({ title: release.draft ? `Make ${name} live?` : `${label}?`, text, confirm, action });
  return button(confirm, { small: true, label, onclick, ...(release.draft ? { kind: "primary" } : { icon: "undo" }) });
}

/** @param {Release} release @param {string} [site] */
export function downloadButton(release, site) {
  const file = `${site ?? "site"}-${release.number ?? release.release.slice(0, 8)}.zip`;
  const onclick = () => download(`/api/site/releases/${release.release}/zip`, file, { query: { site } });
  return button("Download", { icon: "download", iconOnly: true, kind: "quiet", small: true, label: `Download ${releaseName(release)}`, onclick });
}

/** @param {Release} release @param {string | undefined} site @param {boolean} disabled */
export function removeButton(release, site, disabled) {
  async function action() {
    toast(format.sentence((await api.delete(`/api/site/releases/${release.release}`, { query: { site } })).message));
  }
  const text = "Every Pi deletes the files that no other release has. You can't undo this.";
  const onclick = () => confirmDialog({ title: `Remove ${releaseName(release).toLowerCase()}?`, text, confirm: "Remove", danger: true, action });
  return button("Remove", { icon: "trash", iconOnly: true, kind: "quiet", small: true, label: `Remove ${releaseName(release)}`, disabled, onclick });
}
