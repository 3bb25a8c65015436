// Where backups are kept: the settings for a stick, a folder or a bucket, and the files there.
import { advice } from "../../advice.js";
import { APIError, api } from "../../api.js";
import { bucketKeys, message } from "../../pages/deploy/parts.js";
import { select, settingsEditor } from "../../pages/settings/form.js";
import { bucketQuestions } from "../../pages/settings/questions.js";
import { navigate } from "../../router.js";
import { button, card, emptyState, format, h, load, segmented, table, update } from "../../ui/index.js";
import { stageKept } from "./staging.js";

/** @typedef {{name: string, bytes: number, node?: string, date?: string}} BackupFile */

/**
 * The open and the folded settings of each place.
 * @type {Record<string, string[][]>}
 */
const placeKeys = { stick: [[], []], folder: [["folder"], []], bucket: bucketKeys };

/** @type {import("../../extensions.js").Section} */
export const section = {
  title: "Nightly backup",
  fields: { to: { choiceLabels: { stick: "A USB stick", folder: "A folder", bucket: "An S3 bucket" } } },
  questions: {
    ...bucketQuestions,
    to: ["Where should the backups go?", "A USB stick can be in any of the Pis"],
    folder: ["Which folder?", "", "/mnt/nas/bramble"],
    time: ["Time of day"],
    daily: ["Daily backups to keep"],
    weekly: ["Weekly backups to keep"],
  },
};

/**
 * The form for the nightly backup, or for only the settings of one place.
 * @param {AbortSignal} signal @param {string} [place] @param {() => unknown} [onsaved]
 */
export const placeEditor = (signal, place, onsaved) =>
  settingsEditor({
    signal,
    onsaved,
    layout(table, controls, textOf) {
      const [open, folded] = placeKeys[place ?? textOf("backup.to")] ?? [undefined, []];
      /** @param {string[]} names */
      const named = (names) => select(table, names.map((name) => `backup.${name}`));
      return place ? controls(named(open), named(folded)) : controls(named(["to", ...(open ?? [])]), open && named(["time", "daily", "weekly", ...folded]));
    },
  }).element;

/**
 * The files at a place, or where backups go, each with a button that begins to restore it.
 * @param {string | undefined} from @param {AbortSignal} signal @param {string} [page] that shows the restore, if it isn't this one
 */
export function backupList(from, signal, page) {
  const element = h("div", { class: "stack" });
  /** @param {BackupFile} file */
  const restoreButton = ({ name }) =>
    button("Restore", { small: true, icon: "undo", label: `Restore ${name}`, onclick: () => [page && navigate(page), stageKept(name, from)] });
  const fetchList = () =>
    api.get("/api/backups", { query: { from }, signal, timeout: 120_000 }).catch((error) => {
      // A stick that isn't plugged in is no fault of the page.
      if (error instanceof APIError && error.status === 409) return { files: [], problems: [], absence: error.message };
      throw error;
    });
  const reload = load(element, fetchList, (/** @type {{files: BackupFile[], problems: string[], absence?: string}} */ { files, problems, absence }, again) => [
    problems.map((text) => message("warn", text)),
    table({
      label: "Backups",
      rows: files,
      key: ({ node, name }) => `${node} ${name}`,
      empty: emptyState({ icon: "archive", title: "No backup was found", text: absence && advice(absence), actions: button("Look again", { icon: "refresh", onclick: again }) }),
      columns: [
        { title: "Backup", cell: ({ name, date }) => h("div", null, date && h("div", null, h("strong", null, format.date(Date.parse(`${date}T12:00`) / 1000))), h("code", { class: date && "quiet" }, name)) },
        files.some(({ node }) => node) && { title: "On", cell: ({ node }) => node },
        { title: "Size", kind: "number", cell: ({ bytes }) => format.bytes(bytes) },
        { title: "Actions", kind: "actions", cell: restoreButton },
      ],
    }),
  ]);
  return { element, reload };
}

/**
 * A card that looks for backups. It looks nowhere until a place is chosen.
 * @param {AbortSignal} signal
 */
export function placeCard(signal) {
  const element = h("div");
  let lifetime = new AbortController();
  signal.addEventListener("abort", () => lifetime.abort());
  /** @param {string} place */
  function render(place) {
    lifetime.abort();
    lifetime = new AbortController();
    const list = place ? backupList(place, lifetime.signal) : undefined;
    const actions = segmented("Where to look", [["stick", "USB stick"], ["folder", "Folder"], ["bucket", "Bucket"]], place, render);
    const settings = list && place !== "stick" && placeEditor(lifetime.signal, place, list.reload);
    update(element, card({ icon: "search", title: "Or let the Pis read it", text: "Straight from your stick, folder or bucket, with no upload.", actions }, list?.element, settings));
  }
  render("");
  return element;
}
