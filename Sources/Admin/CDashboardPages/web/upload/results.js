// What the box shows once an upload is published. For an app, that follows the rollout.
import { advice } from "../advice.js";
import { appURL, findApp, rolloutOf } from "../app-state.js";
import { href } from "../router.js";
import { liveURL, siteURL } from "../site-url.js";
import { latest } from "../stream.js";
import { button, format, h, icon, notice, row } from "../ui/index.js";
import { nodeChips, previewURL, releasesOf } from "./progress.js";

/** @typedef {import("../upload.js").Upload} Upload */
/** @typedef {import("./transfer.js").Report} Report */

/**
 * What has become of an app's release. It's "over" once the box has nothing more to say about it.
 * @param {Upload} upload @param {Report} report
 */
export function followRollout(upload, { outcome }) {
  const app = findApp(latest("status"), upload.target.app);
  const rollout = rolloutOf(app, outcome.release);
  const { isCurrent, total, done, refused } = rollout;
  // The status may lag behind the report. But a release may also be taken back before any status shows it.
  upload.wasListed ||= isCurrent || (upload.statuses ?? 0) > 3;
  const isSettled = isCurrent && total > 0 && done + refused.length === total;
  const isGone = upload.wasListed && !isCurrent;
  const isTakenBack = isGone && (refused.length > 0 || !app?.release || app.release === upload.previous);
  const isLive = isSettled && done > 0;
  upload.wasLive ||= isLive;
  const state = isLive ? "done" : upload.wasLive ? "over" : isSettled || isTakenBack ? "failed" : isGone ? "over" : "starting";
  return { ...rollout, state };
}

/** @param {Upload} upload */
export function headline({ target, report, wasRetried }) {
  if (report?.outcome.unchanged && !wasRetried) return "Nothing has changed";
  return target.app ? "Your app is starting" : report?.outcome.draft ? "Your draft is ready" : "Your site is live";
}

/** @param {Upload} upload @param {Report} report @param {import("../ui/dom.js").Child} again @returns {[string, import("../ui/dom.js").Child]} */
export function appResult(upload, report, again) {
  const { state, isCurrent, total, done, refused } = followRollout(upload, report);
  const { outcome, bytes } = report;
  const where = refused.length > 0 ? ` on ${format.list(refused)}` : "";
  const [tone, mark, title, text] =
    state === "failed"
      ? ["bad", icon("error"), "Your app didn't start", `It didn't answer${where}.${isCurrent ? "" : " Bramble has taken it back."}`]
      : state === "done"
        ? [where ? "warn" : "good", icon(where ? "warning" : "check"), "Your app is live", `It answers on ${done} of ${format.count(total, "Pi")}${where && `, but not${where}`}.`]
        : ["neutral", h("span", { class: "spinner" }), "Your app is starting", `The Pis start it one after the other. It answers on ${done} of ${total}.`];
  const url = state === "done" && appURL(findApp(latest("status"), upload.target.app));
  const content = [
    h("span", { class: ["tile large", tone] }, mark),
    h("p", { class: "state-title", role: state === "failed" ? "alert" : "status" }, title),
    h("p", { class: "quiet" }, outcome.unchanged && !upload.wasRetried ? "Nothing has changed. " : `Release ${outcome.number ?? outcome.release.slice(0, 8)}: ${format.bytes(bytes)}. `, text),
    outcome.note && notice("accent", advice(outcome.note)),
    row(
      url && button("Open your app", { href: url, kind: "primary", icon: "external" }),
      tone !== "good" && button("Open the log", { href: href("apps", upload.target.app ?? "", "log"), kind: state === "failed" ? "primary" : undefined }),
      again,
    ),
  ];
  return [state, content];
}

/** @param {Upload} upload @param {Report} report @param {import("../ui/dom.js").Child} again */
export function success(upload, { outcome, files, bytes, warnings = [], left_out: leftOut, hasNetlifyFile }, again) {
  const { target, sent } = upload;
  const name = outcome.number ? `Release ${outcome.number}` : `Draft ${outcome.release.slice(0, 8)}`;
  const size = `${format.count(files, "file")}, ${format.bytes(bytes)}`;
  const saved = !sent ? " No file had to be sent." : sent.files && sent.files < files && !hasNetlifyFile ? ` Only ${format.count(sent.files, "file")} had to be sent.` : "";
  const place = target.addTo && target.addTo !== "/" ? ` Your files are in ${target.addTo}.` : "";
  const next = outcome.draft ? " Visitors don't see it yet." : "";
  const skipped = [leftOut?.faults, leftOut?.others].flatMap((list) => list?.files ?? []).map((file) => `${file.path} (${file.reason})`);
  /** @type {string[]} what the site's card shows already */
  const shown = latest("status")?.site.hosts?.find((/** @type {{name: string}} */ host) => host.name === target.site)?.advice ?? [];
  const note = shown.reduce((rest, text) => rest.replace(text, ""), outcome.note ?? "").trim();
  const link = outcome.draft ? previewURL(outcome.draft) : liveURL(siteURL(target.site));
  return [
    h("span", { class: "tile large good" }, icon("check")),
    h("p", { class: "state-title" }, headline(upload)),
    h("p", { class: "quiet" }, `${name}: ${size}.${saved}${place}${next}`),
    nodeChips(releasesOf(latest("status"), target).find((release) => release.release === outcome.release)),
    note && notice("accent", advice(note)),
    hasNetlifyFile && notice("neutral", "Bramble translates the rules of netlify.toml into the files _redirects and _headers."),
    warnings.map((/** @type {string} */ text) => !text.includes(" add start_page=") && notice("warn", advice(format.sentence(text)))),
    skipped.length > 0 && notice("neutral", `Left out: ${format.list(skipped)}.`),
    row(button(outcome.draft ? "Open the preview" : "Open your site", { href: link, kind: "primary", icon: "external" }), again),
  ];
}
