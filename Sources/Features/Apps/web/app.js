// An app's first tab: its copies, the rolling update, and its program's releases.
import { api } from "../../api.js";
import { currentFigures, isChanging, isNew, orDash, rolloutOf, servicePort, visibleErrors } from "../../app-state.js";
import { featureAppCards } from "../../extensions.js";
import { makeLiveButton, releaseName, releaseTable } from "../../pages/sites/releases.js";
import { href } from "../../router.js";
import { session } from "../../session.js";
import { latest } from "../../stream.js";
import { badge, button, card, confirmDialog, figures, format, h, keep, meter, notice, table, toast, update } from "../../ui/index.js";
import { publisher } from "../../upload.js";

/** @typedef {import("../../app-state.js").App} App */
/** @typedef {import("../../app-state.js").Copy} Copy */

/** @type {Record<Copy["state"], [string, import("../../ui/layout.js").Tone]>} */
const states = { up: ["Up", "good"], down: ["Down", "bad"], draining: ["Drained", "warn"], backup: ["Backup", "neutral"] };

/** @param {App} app @param {string} id the first digits of a release's ID */
function nameOf(app, id) {
  const release = app.releases?.find((item) => item.release.startsWith(id));
  return release ? releaseName(release) : `Release ${id}`;
}

/** @param {Copy[]} copies */
const names = (copies) => format.list(copies.map((copy) => copy.name));

/** @param {App} app */
function notices(app) {
  const present = app.copies.filter((copy) => copy.node && !copy.absent);
  const done = present.filter((copy) => copy.release === app.release && copy.state !== "down").length;
  const log = session.isAdmin && h("a", { href: href("apps", app.name, "log") }, "The log shows why.");
  const refused = [...new Set(present.flatMap((copy) => copy.refused_release ?? []))].map((id) => {
    const copies = present.filter((copy) => copy.refused_release === id);
    const foreign = copies.filter((copy) => !copy.release && copy.state !== "down");
    const earlier = present.some((copy) => copy.state !== "down") ? "keeps running" : present.some((copy) => copy.restarting) && "starts again";
    const kept = earlier && copies.some((copy) => copy.release) ? ` The earlier one ${earlier}.` : "";
    return foreign.length > 0
      ? notice("bad", `${nameOf(app, id)} can't start, because another program listens on ${app.image ? "its port" : `port ${app.port}`} on ${names(foreign)}. Stop it, and publish again.`)
      : notice("bad", `${nameOf(app, id)} doesn't answer on ${names(copies)}.${kept} `, log);
  });
  return [
    app.release &&
      present.some((copy) => isChanging(copy, app)) &&
      notice(
        "accent",
        h("p", { role: "status" }, `Changing to ${nameOf(app, app.release).toLowerCase()}, one Pi after the other: ${done} of ${present.length} run it.`),
        meter(done / present.length, { label: "Rolling update", progress: true }),
      ),
    refused,
  ];
}

/** @param {App} app @param {Copy} copy @param {import("../../types.js").Member[]} members */
function drainButton(app, copy, members) {
  if (!copy.node || copy.absent) return;
  // Resuming the app does nothing while the whole Pi is drained.
  if (members.some((member) => member.id === copy.node && member.draining)) return button("The Pi is drained", { small: true, kind: "quiet", href: href("nodes") });
  /** @param {"drain" | "resume"} verb */
  const send = (verb) => async () => {
    await api.post(`/api/apps/${encodeURIComponent(app.name)}/${verb}`, undefined, { query: { node: copy.node }, retry: true });
    const isLast = !app.copies.some((other) => other !== copy && other.state === "up");
    if (verb === "resume") toast(`${app.name} gets requests again on ${copy.name}.`);
    else if (isLast) toast(`No other copy is in service, so ${app.name} still gets requests on ${copy.name}.`, "warn");
    else toast(`${app.name} gets no new requests on ${copy.name}.`);
  };
  const resume = button("Resume", { small: true, icon: "play", label: `Resume on ${copy.name}`, onclick: send("resume") });
  return copy.state === "draining" ? resume : button("Drain", { small: true, icon: "pause", label: `Drain on ${copy.name}`, onclick: send("drain") });
}

/** @param {App} app @param {import("../../types.js").Member[]} members */
const copyTable = (app, members) =>
  table({
    label: "Copies",
    rows: app.copies,
    key: (copy) => copy.node || copy.name,
    empty: h("p", { class: "quiet" }, "The Pis haven't checked it yet."),
    columns: [
      { title: "Pi", cell: (copy) => h("strong", null, copy.name) },
      {
        title: "State",
        cell: ({ state, node, since_seconds, problem }) =>
          h(
            "div",
            null,
            badge(...states[state]),
            node && h("span", { class: "quiet small" }, ` for ${format.duration(since_seconds)}`),
            problem && h("p", { class: "quiet small" }, format.sentence(problem)),
          ),
      },
      !!app.releases && { title: "Runs", cell: (copy) => [copy.release ? nameOf(app, copy.release) : "–", " ", isChanging(copy, app) && badge("to be updated", "accent")] },
      { title: "Running now", kind: "number", cell: (copy) => format.number(copy.under_way) },
      { title: "Requests, last hour", kind: "number", cell: ({ hour }) => orDash(hour?.requests, format.number) },
      { title: "Errors", kind: "number", cell: ({ hour }) => orDash(hour && visibleErrors(hour), format.number) },
      { title: "Answers in", kind: "number", cell: ({ hour }) => orDash(hour?.median_ms, format.milliseconds) },
      session.isAdmin && { title: "Actions", kind: "actions", cell: (copy) => drainButton(app, copy, members) },
    ],
  });

/** @param {string} name */
function removeProgram(name) {
  async function action() {
    toast(format.sentence((await api.delete(`/api/apps/${encodeURIComponent(name)}/program`)).message));
  }
  const text = "It stops on all Pis, and its releases are deleted. The app stays in the settings, and what it has stored stays on each Pi.";
  return confirmDialog({ title: `Remove the program of ${name}?`, text, confirm: "Remove", danger: true, action });
}

/** @param {string} name */
function stateCard(name) {
  const action = async () => toast((await api.delete(`/api/apps/${encodeURIComponent(name)}/state`)).message);
  const text = "Its program and releases are removed, and all Pis delete what it has stored. Only a backup can bring that back.";
  const onclick = () => confirmDialog({ title: `Delete what ${name} has stored?`, text, confirm: "Delete", danger: true, action });
  const actions = button("Delete the state", { icon: "trash", small: true, onclick });
  return card({ key: "state", title: "Stored state", text: "A published program's data stays on each Pi until you delete it.", actions });
}

/**
 * The next step for an app without a program. Only the events remember a first release that was rolled back.
 * @param {App} app @param {AbortSignal} signal
 */
function nextStep({ name }, signal) {
  const element = h("div", { role: "status" }, notice("accent", "Next, drop your program below, or start it on each Pi yourself."));
  /** @param {{events: {text: string}[]}} report */
  function explain({ events }) {
    if (!events.some(({ text }) => text.endsWith(` of the app ${name} is live.`))) return;
    const log = h("a", { href: href("apps", name, "log") }, "Read the log");
    update(element, notice("warn", "Your last program is no longer on the Pis. Unless you removed it, it failed to start and was taken back. ", log, ", and drop it again."));
  }
  // The first text is still true if the events can't be read.
  api.get("/api/events", { query: { kinds: "release" }, signal }).then(explain, () => {});
  return keep(element);
}

/**
 * The next step for an app with an image and no release. A ready-made image has none: it starts by itself.
 * @param {App} app
 */
function nextImageStep(app) {
  const state = latest("status").images?.find((/** @type {{app: string}} */ image) => image.app === app.name)?.state;
  if (state === "pulling" || state === "building") return;
  const text = app.image === "file" ? "Next, drop the file with your image below." : state === "waiting" && !servicePort(app) && `Next, drop your folder below. It runs in the image ${app.image}.`;
  return text && h("div", { role: "status", key: "step" }, notice("accent", text));
}

/**
 * Returns the function that makes the tab's content.
 * @param {string} name @param {AbortSignal} signal
 */
export function appView(name, signal) {
  const isAdmin = session.isAdmin;
  const upload = isAdmin && keep(publisher({ app: name }, signal));
  /** @type {import("../../ui/dom.js").Child} */
  let step;
  /** @param {App} app @param {import("../../types.js").Member[]} members */
  return (app, members) => {
    const live = app.releases?.find((release) => release.current);
    /** @param {import("../../upload/progress.js").Release} release */
    const actions = (release) => release.release !== live?.release && makeLiveButton(release, { app: name });
    const remove = isAdmin && button("Remove the program", { icon: "trash", small: true, onclick: () => removeProgram(name) });
    const isEmpty = isAdmin && !app.release && app.copies.every((copy) => !copy.node || copy.state === "down");
    step = isEmpty && !app.image && (step || nextStep(app, signal));
    const imageStep = isEmpty && app.image && nextImageStep(app);
    const copies = card({ key: "copies", class: "app-copies" }, !isNew(app) && figures(currentFigures(app)), notices(app), copyTable(app, members));
    const featureCards = featureAppCards(latest("status"), name, true);
    return [
      step || imageStep,
      isNew(app) ? (app.image && !imageStep ? [featureCards, upload, copies] : [upload, featureCards, copies]) : [copies, featureCards, upload],
      app.releases && card({ key: "releases", title: "Releases", actions: remove }, releaseTable("Releases", app.releases, isAdmin && actions, true, !!live && rolloutOf(app, live.release).done > 0)),
      isAdmin && stateCard(name),
    ];
  };
}
