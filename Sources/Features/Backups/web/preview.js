// What is in a backup, the options of its restore, and what the restore has done.
import { advice } from "../../advice.js";
import { api } from "../../api.js";
import { message } from "../../pages/deploy/parts.js";
import { differenceList } from "../../pages/settings/differences.js";
import { badge, button, card, confirmDialog, details, errorMessage, field, figures, format, h, notice, row, table, toast, verdict } from "../../ui/index.js";
import { apply, choose, reset } from "./staging.js";
import { keepSwitch, lossList, stateTable } from "./waiting.js";

/**
 * @typedef {object} Preview
 * @property {string} id
 * @property {boolean} data_folder
 * @property {number} [time]
 * @property {string} [version]
 * @property {boolean} blank
 * @property {import("./staging.js").Options} options
 * @property {{name: string, files: number, bytes: number, releases: number, unchanged: boolean}[]} sites
 * @property {import("../../pages/settings/differences.js").Difference[]} settings
 * @property {string[]} credentials
 * @property {import("./waiting.js").AppState[]} app_state
 * @property {import("./waiting.js").AppState[]} [skipped_state]
 * @property {string[]} nodes
 * @property {string[]} waiting
 * @property {string[]} [losses]
 * @property {string[]} notes
 */

/** @param {string} name @param {Preview} preview */
const contents = (name, { data_folder: isTar, time, version, sites, settings }) =>
  card(
    { key: "inside", icon: "archive", title: ["What's inside ", badge("Checked", "good")], text: [h("code", null, name), isTar && ", a data folder", version && `, made by Bramble ${version}`] },
    figures([time && ["Made", format.dateTime(time)], ["Sites and programs", sites.length], ["Settings that change", settings.length]]),
    table({
      label: "Sites and programs",
      rows: sites,
      empty: h("p", { class: "quiet" }, "It has no site and no program."),
      columns: [
        { title: "Site or program", cell: (site) => [h("strong", null, site.name.replace(/^the /, "The ")), " ", site.unchanged && badge("Live already")] },
        { title: "Releases", kind: "number", cell: ({ releases }) => releases },
        { title: "Files", kind: "number", cell: ({ files }) => format.number(files) },
        { title: "Size", kind: "number", cell: ({ bytes }) => format.bytes(bytes) },
      ],
    }),
    settings.length > 0 && details("Show the settings", differenceList(settings)),
  );

/** @param {string} label @param {"credentials" | "app_state"} name @param {boolean} checked @param {boolean} isBlank @param {string} hint */
function option(label, name, checked, isBlank, hint) {
  // Switching it on again returns to a blank cluster's default. With `true`, the new admin password would be replaced.
  const onchange = (/** @type {any} */ { currentTarget: box }) => choose({ [name]: isBlank && box.checked ? undefined : box.checked });
  return field(label, { type: "checkbox", name, checked, hint, onchange });
}

/** @param {import("./staging.js").Restore} restore @param {Preview} preview */
export function previewView({ name, options, error }, preview) {
  const { blank, credentials, app_state: restored, nodes, waiting, losses = [], notes } = preview;
  const skipped = (preview.skipped_state ?? []).filter(({ id }) => !restored.some((state) => state.id === id));
  const states = [...restored, ...skipped];
  const targets = { ...Object.fromEntries(skipped.map(({ id }) => [id, "drop"])), ...options.nodes };
  const chosen = { credentials: options.credentials ?? blank, app_state: options.app_state ?? blank };
  const hasState = chosen.app_state && states.length > 0;
  const added = losses.length > 0 && (options.keep_added ? " Settings added after the backup are kept." : [" This stops working:", lossList(losses)]);
  const text = ["Visitors get the backup's sites, and its settings replace yours. Both are new changes, so you can undo them.", hasState && " Where the backup replaces an app's data, the newer data is lost for good.", added];
  const onclick = () => (blank ? void apply() : confirmDialog({ title: "Restore this backup?", text, confirm: "Restore", danger: true, action: () => void apply() }));
  return [
    contents(name, preview),
    card(
      { key: "options", title: "What comes back", text: blank ? "This cluster is new, so it gets everything. Its cluster key and its admin password stay." : "Sites, programs and settings, and what you choose here. The cluster key always stays." },
      option("Credentials", "credentials", chosen.credentials, blank, format.sentence(format.list([...credentials, "secrets in the settings"], 12))),
      states.length > 0 && option("What the apps have stored", "app_state", chosen.app_state, blank, "Each Pi gets the state of one Pi in the backup."),
      hasState && stateTable(states, nodes, targets, (id, node) => choose({ nodes: { [id]: node } })),
      keepSwitch(losses, !!options.keep_added, (event) => choose({ keep_added: event.currentTarget.checked })),
      waiting.length > 0 && notice("accent", `So that a trial disturbs nothing, this waits until you confirm it afterwards: ${format.list(waiting, 20)}.`),
      notes.map((note) => message("warn", note)),
      h("div", { class: "form-error", role: "alert", key: "error" }, !!error && message("bad", errorMessage(error))),
      h("div", { class: "row", key: "buttons" }, button("Restore", { kind: "primary", icon: "undo", onclick }), button("Discard", { onclick: reset })),
    ),
  ];
}

/**
 * Does the same as a command of a restore's undo.
 * @param {string} command
 */
function undoStep(command) {
  const words = command.split(" ");
  const last = words.at(-1);
  if (command.startsWith("bramble config undo ")) return api.patch("/api/settings", { undo: last, undo_after: 0 });
  if (command.startsWith("bramble sites remove ")) return api.delete(`/api/sites/${last}`);
  if (command.startsWith("bramble app rollback ")) return api.post(`/api/apps/${words[3]}/releases/${last}/publish`);
  if (command.startsWith("bramble rollback ")) return api.post(`/api/site/releases/${last}/publish`, undefined, { query: { site: words[2] === "--site" ? words[3] : null } });
  throw new Error(`The next step needs a command: ${command}`);
}

/** @param {string[]} commands each is removed when it is done, so that a retry goes on from there */
function undo(commands) {
  async function action() {
    for (; commands.length > 0; commands.shift()) await undoStep(commands[0]);
    toast("The restore is undone.");
    reset();
  }
  const text = "The releases and settings from before the restore come back. Credentials and what the apps have stored stay as they are now.";
  return confirmDialog({ title: "Undo the restore?", text, confirm: "Undo", action });
}

/** @param {import("./staging.js").Result} result */
export const resultView = (result) =>
  verdict(
    {
      tone: "good",
      title: "The backup is restored.",
      text: result.done.length > 0 ? "The Pis have it." : "The cluster had all of it already.",
      actions: row(result.undo.length > 0 && button("Undo the restore", { icon: "undo", onclick: () => undo(result.undo) }), button("Done", { onclick: () => [reset(), location.assign("#/")] })),
    },
    result.done.length > 0 && h("ul", { class: "bullets" }, result.done.map((text) => h("li", null, advice(text)))),
    result.notes.map((note) => message("warn", note)),
  );
