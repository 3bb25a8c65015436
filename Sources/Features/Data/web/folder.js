// The card of a folder that follows its app, and the proposal for an app with volumes.
import { advice } from "../../advice.js";
import { api, download } from "../../api.js";
import { isReported } from "../../conditions/state.js";
import { entryPath } from "../../pages/settings/entries.js";
import { saveSettings } from "../../pages/settings/save.js";
import { href } from "../../router.js";
import { session } from "../../session.js";
import { badge, button, card, confirmDialog, format, h, meter, notice, row, table, toast } from "../../ui/index.js";

/** @typedef {{node: string, name: string, state: keyof typeof states, time?: number, bytes?: number}} Copy */
/** @typedef {{id: string, kind: "snapshot" | "kept" | "local", name: string, time?: number}} Version */
/**
 * @typedef {{
 *   app: string, bytes?: number, limit?: number, copies: Copy[], versions: Version[], note?: string, problem?: string,
 *   needs_choice?: boolean, home?: string, unused?: boolean,
 * }} Folder
 */

const states = /** @type {const} */ ({
  owner: ["Runs the app", "good"],
  current: ["Up to date", "good"],
  behind: ["Behind", "accent"],
  local: ["Has its own folder", "neutral"],
  empty: ["Has no files", "neutral"],
  down: ["Down", "bad"],
});

/** A tar of gigabytes takes long. */
const slow = { timeout: 3_600_000 };

/** @param {string} app @param {string} rest */
const pathOf = (app, rest = "") => `/api/folders/${encodeURIComponent(app)}${rest}`;
/** @param {number} [time] */
const when = (time) => (time ? new Date(1000 * time).toLocaleString([], { dateStyle: "medium", timeStyle: "short" }) : "–");
/** @param {{message: string}} result */
const report = ({ message }) => toast(format.sentence(message));
/** @param {Version} version */
const describe = ({ kind, name }) => ({ snapshot: "Snapshot", kept: `Kept on ${name}`, local: `Own folder of ${name}` })[kind];

/** @param {string} app */
const follow = (app) =>
  confirmDialog({
    title: `Let the data of ${app} follow it?`,
    text: "One Pi runs the app, and the others get its changes once a minute. If that Pi fails, another takes over. That can lose the changes of the last minute, or of up to ten while a large one is on its way. If several Pis have files, you choose which count, and the others are kept.",
    confirm: "Let it follow",
    action: () => saveSettings({ edits: [{ path: `${entryPath("app", app)}.data`, value: "follow" }] }),
  });

/** @param {string} app @param {Copy} copy */
const choose = (app, { node, name }) =>
  confirmDialog({
    title: `Go on with the folder on ${name}?`,
    text: "What only the other Pis have is kept, and you can download it.",
    confirm: "Use it",
    action: () => api.post(pathOf(app, `/choose/${node}`)).then(report),
  });

/** @param {string} app @param {Version} version */
const restore = (app, { id }) =>
  confirmDialog({
    title: `Have ${app} go back to this version?`,
    text: "The app restarts. What it has now is kept as another version.",
    confirm: "Go back",
    action: () => api.post(pathOf(app, `/versions/${id}/restore`), undefined, slow).then(report),
  });

/** @param {string} app @param {Version} [version] */
export const remove = (app, version) =>
  confirmDialog({
    title: version ? "Delete this version?" : `Delete the folder of ${app}?`,
    text: "You can't undo this.",
    confirm: "Delete",
    danger: true,
    action: () => api.delete(pathOf(app, version && `/versions/${version.id}`), slow).then(report),
  });

/** @param {string} app @param {Version} [version] */
export const downloadButton = (app, version) =>
  button("Download", { small: true, onclick: () => download(pathOf(app, `/file${version ? `?version=${version.id}` : ""}`), `${app}${version ? `-${version.id}` : ""}.tar`, slow) });

/** @param {Folder} folder */
const copyTable = ({ app, copies, needs_choice: needsChoice }) =>
  table({
    label: "Copies of the folder",
    rows: copies,
    key: ({ node }) => node,
    columns: [
      { title: "Pi", cell: ({ name }) => h("strong", null, name) },
      { title: "State", cell: ({ state, bytes }) => badge(states[state][0] + (bytes === undefined ? "" : `, ${format.bytes(bytes)}`), states[state][1]) },
      { title: "Last snapshot", cell: ({ time }) => when(time) },
      { title: "", cell: (copy) => needsChoice && session.isAdmin && copy.state !== "down" && button("Use this one", { small: true, onclick: () => choose(app, copy) }) },
    ],
  });

/** @param {Folder} folder @param {Version[]} versions @param {string} label */
const versionTable = ({ app, problem }, versions, label) =>
  table({
    label,
    rows: versions,
    key: ({ id }) => id,
    columns: [
      { title: "Version", cell: describe },
      { title: "Time", cell: ({ time }) => when(time) },
      {
        title: "",
        cell: (version) =>
          session.isAdmin &&
          row(
            downloadButton(app, version),
            !problem && button("Go back", { small: true, onclick: () => restore(app, version) }),
            version.kind !== "snapshot" && button("Delete", { small: true, onclick: () => remove(app, version) }),
          ),
      },
    ],
  });

/** @param {Folder} folder @param {boolean} needsPage whether the engines or a takeover are needed */
function folderCard(folder, needsPage) {
  const { app, bytes, limit, copies, versions, note, problem, home } = folder;
  const [snapshots, kept] = [versions.filter(({ kind }) => kind === "snapshot"), versions.filter(({ kind }) => kind !== "snapshot")];
  const actions = needsPage ? button("Open the page Data", { small: true, href: href("databases") }) : bytes !== undefined && session.isAdmin && downloadButton(app);
  return card(
    { key: "folder", icon: "archive", title: "Folder", text: home ? `It is in the home ${home}.` : note, actions },
    problem && !isReported("folder_down", app) && notice("neutral", advice(problem)),
    bytes !== undefined && limit && [h("p", { class: "quiet" }, `${format.bytes(bytes)} of ${format.bytes(limit)}`), meter(bytes / limit, { label: "Size of the folder" })],
    copies.length > 0 && copyTable(folder),
    kept.length > 0 && versionTable(folder, kept, "Versions that are kept"),
    snapshots.length > 0 && h("details", null, h("summary", null, format.count(snapshots.length, "snapshot")), versionTable(folder, snapshots, "Snapshots")),
  );
}

/** @type {import("../../extensions.js").Extension["appCards"]} */
export const appCards = (status, app, exists) => {
  const { folders, needs_engines: needsEngines, can_force: canForce } = status.data ?? {};
  const folder = folders?.find((/** @type {Folder} */ it) => it.app === app && !it.unused);
  if (folder) return folderCard(folder, needsEngines || canForce);
  const volumes = status.images?.find((/** @type {{app: string}} */ image) => image.app === app)?.volumes ?? [];
  if (!exists || volumes.length === 0) return;
  const text = `Each Pi has its own copy of ${format.list(volumes)}. What the app stores on one Pi isn't on the others. Backups include this data.`;
  // A service's data can't follow.
  const actions = session.isAdmin && !/^service(-\d+)?$/.test(app) && button("Let the data follow", { kind: "primary", small: true, onclick: () => follow(app) });
  return card({ key: "folder", icon: "archive", title: "Folder", text, actions });
};
