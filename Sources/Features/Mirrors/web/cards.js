// The cards of the buckets that have a copy of a site.
import { advice } from "../../advice.js";
import { api } from "../../api.js";
import { isReported } from "../../conditions/state.js";
import { liveBadge, message } from "../../pages/deploy/parts.js";
import { editEntry, removeEntryButton } from "../../pages/settings/entries.js";
import { releaseName } from "../../pages/sites/releases.js";
import { session } from "../../session.js";
import { button, card, details, facts, format, h, meter, toast } from "../../ui/index.js";
import { releasesOf } from "../../upload/progress.js";
import { form } from "./settings.js";

/** @typedef {{files: number, bytes: number}} Amount */
/**
 * @typedef {import("../../pages/deploy/parts.js").Entry & {
 *   bucket: string, state: "current" | "syncing" | "waiting" | "failing", release?: string, content?: Amount, warning?: string, limitations: string[],
 *   progress?: {sent: Amount, total: Amount}, last_change?: {sent: Amount, deleted: number, time?: number},
 * }} Mirror
 */

/** @type {Record<Mirror["state"], [string, import("../../pages/deploy/parts.js").Tone]>} */
const states = { current: ["Up to date", "good"], syncing: ["Copying", "accent"], waiting: ["Waiting", "neutral"], failing: ["Failing", "bad"] };

/** @param {string} name */
async function sync(name) {
  /** @type {Mirror} */
  const { state, problem } = await api.post(`/api/mirrors/${encodeURIComponent(name)}/sync`);
  if (problem) throw new Error(problem);
  toast(state === "current" ? "The bucket is up to date." : "The bucket is being brought up to date.");
}

/** @param {{sent: Amount, total: Amount}} progress */
function progressBar({ sent, total }) {
  const text = total.files ? `${format.number(sent.files)} of ${format.count(total.files, "file")} sent` : "Comparing the bucket with the release";
  return h("div", { class: "field", key: "progress" }, meter(sent.bytes / total.bytes, { label: "Copying", text, progress: true }), h("p", { class: "hint" }, text));
}

/** @param {Mirror} mirror @param {import("../../upload/progress.js").Release[]} releases */
function mirrorCard({ name, bucket, state, release, content, progress, last_change: change, problem, limitations }, releases) {
  const copied = release && releases.find((other) => !other.draft && other.release.startsWith(release));
  const actions = session.isAdmin && [
    button("Sync now", { small: true, icon: "refresh", label: `Sync now: ${name}`, onclick: () => sync(name) }),
    button("Edit", { small: true, label: `Edit ${name}`, onclick: () => editEntry(form, name) }),
    removeEntryButton("mirror", name, "The bucket keeps what it has, and gets no more changes. A page that becomes private stays there."),
  ];
  return card(
    { key: `mirror ${name}`, class: "mirror", icon: "bucket", title: ["A copy in a bucket ", liveBadge(...states[state])], text: h("code", null, bucket), actions },
    !isReported("mirror", name) && message(state === "failing" ? "bad" : "neutral", problem),
    progress && progressBar(progress),
    release &&
      facts([
        ["It has", [copied ? releaseName(copied) : `Release ${release}`, content && `: ${format.count(content.files, "public file")}, ${format.bytes(content.bytes)}`]],
        change && ["Last change", [`${format.count(change.sent.files, "file")} sent, ${format.number(change.deleted)} deleted`, change.time && h("span", { class: "quiet nowrap" }, ` · ${format.since(change.time)}`)]],
      ]),
    limitations.length > 0 && details(`${format.count(limitations.length, "thing")} that a bucket can't do`, h("ul", { class: "bullets" }, limitations.map((text) => h("li", null, advice(text))))),
  );
}

/**
 * The cards, and for the admin a way to add one. They come before the releases if a mirror needs attention.
 * @param {import("../../types.js").Status} status @param {string} [site]
 */
export function siteCards(status, site) {
  /** @type {Mirror[]} */
  const mirrors = (status.mirrors ?? []).filter((/** @type {Mirror} */ mirror) => mirror.site === site);
  const onclick = () => editEntry({ ...form, initial: { site } });
  const text = "A last resort behind a CDN or DNS failover: an S3 bucket that always has the live release.";
  const cards = [
    mirrors.map((mirror) => mirrorCard(mirror, releasesOf(status, { site }))),
    session.isAdmin &&
      (mirrors.length > 0
        ? button("Add another mirror", { icon: "plus", onclick })
        : card({ key: "no mirror", icon: "bucket", title: "Keep a copy in a bucket", text, actions: button("Add a mirror", { onclick }) })),
  ];
  return mirrors.some(({ state, warning }) => state === "failing" || warning) ? { above: cards } : { below: cards };
}
