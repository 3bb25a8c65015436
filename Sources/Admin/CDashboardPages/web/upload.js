// The box that publishes a dropped or chosen folder or archive. An upload goes on while other pages are shown.
import { advice } from "./advice.js";
import { APIError } from "./api.js";
import { findApp } from "./app-state.js";
import { programDrops } from "./extensions.js";
import { href, navigate } from "./router.js";
import { latest, subscribe } from "./stream.js";
import { announce, button, errorMessage, field, format, h, icon, isAbort, row, toast, update } from "./ui/index.js";
import { releasesOf, steps } from "./upload/progress.js";
import { offers, partialQuestion, passwordQuestion, programInvitation, serverCodeQuestion } from "./upload/questions.js";
import { appResult, followRollout, headline, success } from "./upload/results.js";
import { archiveExtensions, fromDrop, fromFiles, isHidden, isVersionControl } from "./upload/sources.js";
import { publish } from "./upload/transfer.js";

/** @typedef {import("./upload/sources.js").Source} Source */
/** @typedef {import("./upload/transfer.js").Report} Report */
/** @typedef {(signal: AbortSignal, onlog: (line: string) => void) => Source | Promise<Source>} Reader */
/**
 * @typedef {object} Upload
 * @property {import("./upload/transfer.js").Target} target
 * @property {AbortController} controller
 * @property {import("./upload/transfer.js").Progress} progress
 * @property {Set<string>} known the releases that were there before
 * @property {string} [previous] the app's release before
 * @property {Source} [source]
 * @property {string} [logLine] the last line of the build that makes the source
 * @property {import("./extensions.js").Proposal} [proposal]
 * @property {{files?: number, bytes: number}} [sent]
 * @property {boolean} [wasRetried]
 * @property {Report} [report]
 * @property {boolean} [wasListed] whether the status has shown the release as the report describes it
 * @property {number} [statuses] how many have come since the report
 * @property {boolean} [wasLive] whether the app has answered with the release
 * @property {unknown} [error]
 */

/**
 * The uploads that run, or whose result is still to be seen, by site or app.
 * @type {Map<string, Upload>}
 */
const uploads = new Map();
/** Has an event "change" for any upload, and one named after the key for a finished one. */
const changes = new EventTarget();

/** @param {Upload} upload */
const isRunning = (upload) => !upload.report && !upload.error && !upload.proposal;
/** @param {import("./upload/progress.js").Release} release */
const identity = (release) => `${release.number} ${release.release}`;

/**
 * Whether a finished upload's release has since been replaced, removed, or made live as a draft.
 * @param {Upload} upload
 */
function isOutdated(upload) {
  if (upload.report && upload.target.app) return followRollout(upload, upload.report).state === "over";
  const outcome = upload.report?.outcome;
  if (!outcome) return false;
  const releases = releasesOf(latest("status"), upload.target);
  const isListed = releases.some(({ release, draft, current }) => release === outcome.release && (outcome.draft ? draft : current));
  upload.wasListed ||= isListed;
  return upload.wasListed && !isListed;
}

addEventListener("beforeunload", (event) => {
  if ([...uploads.values()].some(isRunning)) event.preventDefault();
});

/**
 * @param {string} key @param {Upload["target"]} target
 * @param {Reader} read @param {Upload["sent"]} [sent] by an earlier attempt
 */
async function run(key, target, read, sent) {
  const known = new Set(releasesOf(latest("status"), target).map(identity));
  /** @type {Upload} */
  const upload = { target, known, previous: findApp(latest("status"), target.app)?.release, sent, controller: new AbortController(), progress: { step: "read", fraction: 0 } };
  const notify = () => changes.dispatchEvent(new Event("change"));
  /** @param {Upload["progress"]} progress */
  function onprogress(progress) {
    upload.progress = progress;
    upload.sent = progress.missing ?? upload.sent;
    upload.wasRetried ||= progress.isRetrying;
    notify();
  }
  uploads.set(key, upload);
  notify();
  announce("Publishing.");
  try {
    const { signal } = upload.controller;
    upload.source = await read(signal, (line) => {
      upload.logLine = line;
      notify();
    });
    if (!target.skipsProposal) {
      const drops = programDrops();
      upload.proposal = await (target.app || target.isNewApp ? drops?.propose(upload.source, target.app, signal) : drops?.proposeBuild(upload.source, target.site, signal));
    }
    if (upload.proposal || target.isNewApp) return void notify();
    upload.report = await publish(upload.source, target, onprogress, signal);
    upload.source = undefined;
  } catch (error) {
    if (isAbort(error)) return;
    upload.error = error;
  }
  notify();
  // A box that is on the screen cancels the event.
  const isUnseen = changes.dispatchEvent(new Event(key, { cancelable: true }));
  if (isUnseen) toast(upload.error ? errorMessage(upload.error) : headline(upload), upload.error ? "bad" : target.app ? "accent" : "good");
  else if (upload.report) announce(headline(upload));
}

/**
 * Returns the box for a site, for an app's program, or for an app that doesn't exist yet. Create it once for a page.
 * @param {{site?: string, app?: string, isNewApp?: boolean, title?: string, allowsDraft?: boolean, onpublished?: (report: Report) => void}} options
 * @param {AbortSignal} signal
 */
export function publisher({ site, app, isNewApp, title, allowsDraft, onpublished }, signal) {
  const isProgram = !!(app || isNewApp);
  const key = isProgram ? `app ${app ?? ""}` : `site ${site ?? ""}`;
  const isLeftOut = isProgram ? isVersionControl : isHidden;
  const element = h("div", { class: "upload", tabindex: -1, ondragover, ondrop, ondragleave: () => element.classList.remove("over") });
  let isDraft = false;
  let frame = 0;

  const isBusy = () => [uploads.get(key)].some((upload) => upload && isRunning(upload));
  /** @param {Reader} read */
  const start = (read) => run(key, { site, app, isNewApp, draft: isDraft, ask: !app, serverCode: "ask", checksPasswords: true }, read);

  /** @param {DragEvent} event */
  function ondragover(event) {
    if (!isBusy() && event.dataTransfer?.types.includes("Files")) element.classList.add("over");
  }

  /** @param {DragEvent} event */
  function ondrop({ dataTransfer }) {
    element.classList.remove("over");
    if (!isBusy() && dataTransfer?.files.length) start((cancel) => fromDrop(dataTransfer, isLeftOut, cancel));
  }

  /** @param {Event} event */
  function onchange(event) {
    const input = /** @type {HTMLInputElement} */ (event.currentTarget);
    const files = [...(input.files ?? [])];
    input.value = "";
    if (files.length > 0) start(() => fromFiles(files, isLeftOut));
  }

  function reset() {
    uploads.get(key)?.controller.abort();
    uploads.delete(key);
    render();
  }

  /** @param {string} name */
  const pick = (name) => () => /** @type {HTMLElement | null} */ (element.querySelector(`[name=${name}]`))?.click();
  /** @param {Event} event */
  function setDraft(event) {
    isDraft = /** @type {HTMLInputElement} */ (event.currentTarget).checked;
  }

  /** @param {import("./extensions.js").Proposal} proposal @param {Upload} upload */
  function offer(proposal, { source, target }) {
    /** @param {string} name */
    function publish(name) {
      if (!source) return;
      run(`app ${name}`, { ...target, app: name, isNewApp: false, skipsProposal: true }, () => source);
      if (isNewApp && !signal.aborted) navigate(href("apps", name));
    }
    return proposal({ publish, publishSite: (read) => run(key, { ...target, skipsProposal: true }, read), cancel: reset });
  }

  function invitationTexts() {
    if (app) return programInvitation(findApp(latest("status"), app));
    if (isNewApp) return ["Drop a new app here", "A folder, or a file such as server.js. Bramble proposes how to run it."];
    return [title ?? "Drop your site here", "A folder, a zip, or a few changed files. Files that the Pis already have aren't sent again."];
  }

  const invitation = ([heading, text] = invitationTexts()) => [
    h("span", { class: "tile large accent" }, icon("upload")),
    h("p", { class: "state-title" }, heading),
    h("p", { class: "quiet" }, text),
    row(
      button("Choose a folder", { icon: "folder", kind: "primary", onclick: pick("folder") }),
      button(isProgram ? "Choose a file" : "Choose a zip", { icon: "file", onclick: pick("archive") }),
    ),
    allowsDraft && field("As a draft, to look at it first", { type: "checkbox", name: "draft", checked: isDraft, onchange: setDraft }),
    h("input", { type: "file", name: "folder", hidden: true, webkitdirectory: true, onchange }),
    h("input", { type: "file", name: "archive", hidden: true, multiple: true, accept: !isProgram && [...archiveExtensions, ".html"].join(), onchange }),
  ];

  /** @param {Upload} upload */
  function failure(upload) {
    const { error, source, target, sent } = upload;
    const remedy = app && programDrops()?.remedy(error, app);
    if (remedy) return offer(remedy, upload);
    /** @param {Upload["target"]} choice */
    const answer = (choice) => void (source && run(key, { ...target, ...choice }, () => source, sent));
    const context = { name: source?.name ?? "", target, answer, cancel: reset };
    if (error instanceof APIError && error.code === "server_code") return serverCodeQuestion(error, context);
    if (error instanceof APIError && error.code === "looks_partial") return partialQuestion(error, context);
    if (error instanceof APIError && error.code === "unused_password") return passwordQuestion(error, context);
    const isIncomplete = error instanceof APIError && error.code === "looks_incomplete";
    // These sentences are advice for scripts.
    const text = isIncomplete
      ? error.message.replace(/(?<=\.) ((If it's|To publish these) .*$|To make that your start page, add \S+ to the URL\.)/g, "")
      : errorMessage(error).replace(/Check that the command[^.]*/, "Pack it again");
    const found = offers(/** @type {{startPages?: string[]}} */ (error).startPages ?? [], context);
    const { log } = /** @type {{log?: string}} */ (error);
    // An image's download or an app's build may succeed with the same files.
    const mayRetry = source && error instanceof APIError && (error.status !== 422 || findApp(latest("status"), target.app)?.image);
    const retry = () => answer({ force: isIncomplete || target.force });
    return [
      h("span", { class: ["tile large", isIncomplete ? "warn" : "bad"] }, icon(isIncomplete ? "warning" : "error")),
      h("p", { class: "state-title" }, isIncomplete ? "Is this the right folder?" : "This wasn't published"),
      h("p", { class: "quiet", role: "alert" }, advice(format.sentence(text))),
      log && h("pre", { class: "build-log", tabindex: 0 }, log),
      found.length > 0 && row(...found),
      row(button("Choose other files", { kind: found.length > 0 ? undefined : "primary", onclick: reset }), mayRetry && button(isIncomplete ? "Publish anyway" : "Try again", { onclick: retry })),
    ];
  }

  /** @param {Upload} upload */
  const working = ({ source, logLine, progress, target, known }) => [
    h("p", { class: "state-title" }, source ? `Publishing “${source.name}”` : logLine === undefined ? "Publishing" : "Building your site"),
    source || logLine === undefined
      ? steps(progress, releasesOf(latest("status"), target).find((release) => !known.has(identity(release))))
      : [h("span", { class: "spinner" }), h("p", { class: "quiet" }, "The first time can take many minutes. Keep this tab open."), h("pre", { class: "build-log" }, logLine.slice(0, 200))],
    app && progress.step === "copy" && programDrops()?.progress(latest("status"), app),
    // From the last step on, the nodes carry on by themselves.
    progress.step !== "copy" && button("Cancel", { onclick: reset }),
  ];

  /** @param {Upload | undefined} upload @returns {[string, import("./ui/dom.js").Child]} */
  function view(upload) {
    if (!upload) return ["idle", invitation()];
    const again = button("Publish again", { onclick: reset });
    if (upload.report) return app ? appResult(upload, upload.report, again) : ["done", success(upload, upload.report, again)];
    if (upload.proposal) return ["proposal", offer(upload.proposal, upload)];
    return upload.error ? ["failed", failure(upload)] : ["working", working(upload)];
  }

  /** @returns {void} */
  function render() {
    frame = 0;
    const upload = uploads.get(key);
    if (upload && isOutdated(upload)) return reset();
    const hadFocus = element.contains(document.activeElement);
    const [state, content] = view(upload);
    element.dataset.state = state;
    update(element, h("div", { key: state }, content));
    if (hadFocus && !element.contains(document.activeElement)) element.focus({ preventScroll: true });
  }

  function scheduleRender() {
    if (frame === 0) frame = requestAnimationFrame(render);
  }

  /** @param {Event} event */
  function onfinished(event) {
    event.preventDefault();
    const report = uploads.get(key)?.report;
    if (report) onpublished?.(report);
  }

  function onstatus() {
    const upload = uploads.get(key);
    if (upload?.report) upload.statuses = (upload.statuses ?? 0) + 1;
    // An app's empty box depends on its image.
    if (upload || app) scheduleRender();
  }

  if (uploads.get(key)?.report) uploads.delete(key);
  changes.addEventListener("change", scheduleRender, { signal });
  changes.addEventListener(key, onfinished, { signal });
  subscribe("status", onstatus, signal);
  // This allows the drop. It also keeps the browser from leaving the page for a file that lands beside the box.
  for (const type of ["dragover", "drop"]) addEventListener(type, (event) => event.preventDefault(), { signal });
  signal.addEventListener("abort", () => isBusy() || uploads.delete(key));
  render();
  return element;
}
