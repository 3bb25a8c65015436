// The card of an app's image.
import { api, sleep } from "../../api.js";
import { findApp } from "../../app-state.js";
import { isReported } from "../../conditions/state.js";
import { liveBadge, message } from "../../pages/deploy/parts.js";
import { session } from "../../session.js";
import { latest } from "../../stream.js";
import { button, card, facts, format, h, meter, toast } from "../../ui/index.js";

/** @typedef {import("../../types.js").Status} Status */
/**
 * @typedef {{
 *   app: string, reference: string, state: "pulling" | "building" | "waiting" | "ready" | "failed", digest?: string, bytes?: number,
 *   done_bytes?: number, total_bytes?: number, node?: string, problem?: string, start_problem?: string, volumes?: string[],
 *   finished_request?: number,
 * }} Image
 */

/**
 * None is green, because a ready image doesn't mean that the app answers.
 * @type {Record<Image["state"], [string, import("../../ui/layout.js").Tone]>}
 */
const states = {
  pulling: ["Downloading", "accent"],
  building: ["Building", "accent"],
  waiting: ["Waiting for your files", "neutral"],
  ready: ["Ready", "neutral"],
  failed: ["Failed", "bad"],
};

/** @param {Status} status @param {string} app @returns {Image | undefined} */
const findImage = (status, app) => status.images?.find((/** @type {Image} */ image) => image.app === app);

/**
 * Resolves with whether the status has met a condition in time.
 * @param {(status: Status) => unknown} isMet @param {number} seconds
 */
export async function waitForStatus(isMet, seconds) {
  const deadline = performance.now() + 1000 * seconds;
  const check = () => !!latest("status") && !!isMet(latest("status"));
  while (!check() && performance.now() < deadline) await sleep(100);
  return check();
}

/**
 * The pull or the build, if one is running.
 * @param {Status} status @param {string} app
 */
export function progress(status, app) {
  const { state, node = "A Pi", done_bytes: done = 0, total_bytes: total } = findImage(status, app) ?? {};
  if (state !== "pulling" && state !== "building") return;
  const amount = state === "pulling" && total ? `: ${format.bytes(done)} of ${format.bytes(total)}` : "";
  return h(
    "div",
    { class: "stack image-progress", key: "progress" },
    h("p", { class: "quiet" }, state === "pulling" ? `${node} is downloading the image${amount}.` : `${node} is building your app. This can take some minutes.`),
    state === "pulling" && meter(total ? done / total : 0, { label: "Download of the image", progress: true }),
  );
}

/** @param {string} app */
async function updateImage(app) {
  const version = () => `${findApp(latest("status"), app)?.release} ${findImage(latest("status"), app)?.digest}`;
  const before = version();
  const { request } = await api.post(`/api/apps/${encodeURIComponent(app)}/update`);
  // The card shows how it goes on if this takes longer.
  if (!(await waitForStatus((status) => (findImage(status, app)?.finished_request ?? -1) >= request, 600))) return;
  if (findImage(latest("status"), app)?.state === "failed") toast(`The image of ${app} wasn't updated. Its page says why.`, "bad");
  else toast(version() === before ? `The image of ${app} is up to date.` : `The Pis start ${app} one after the other.`, "accent");
}

/** @type {import("../../extensions.js").Extension["appCards"]} */
export const appCards = (status, app) => {
  const image = findImage(status, app);
  if (!image) return;
  const { reference, state, digest, bytes, problem } = image;
  const isFile = findApp(status, app)?.image === "file";
  const isBusy = state === "pulling" || state === "building";
  const wasRefused = state === "ready" && image.start_problem && findApp(status, app)?.copies.some((copy) => copy.refused_release);
  const label = state === "waiting" ? "Start without a folder" : "Update the image";
  return card(
    {
      key: "image",
      class: "image",
      icon: "box",
      title: ["Image ", liveBadge(...states[state])],
      text: isFile ? "From a file that you drop." : h("code", null, reference),
      actions: session.isAdmin && !isFile && button(label, { small: true, icon: state === "waiting" ? "play" : "refresh", disabled: isBusy, onclick: () => updateImage(app) }),
    },
    progress(status, app),
    !isReported("image", app) && message("bad", problem),
    wasRefused && message("bad", `The new release didn't answer: ${image.start_problem}.`),
    digest && facts([["Digest", h("code", { title: digest }, digest.replace(/^\w+:/, "").slice(0, 12))], bytes && ["Size", format.bytes(bytes)]]),
  );
};
