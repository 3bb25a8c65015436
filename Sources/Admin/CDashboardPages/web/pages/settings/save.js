// Saves a change of the settings, and asks first if it has consequences.
import { api } from "../../api.js";
import { format, formDialog, notice, toast } from "../../ui/index.js";
import { changePreview } from "./differences.js";
import { keepDialog, newAddress } from "./keep.js";
import { relabelNote } from "./problems.js";
import { refreshSettings } from "./store.js";

export { loadSettings } from "./store.js";

/** @typedef {import("./differences.js").ChangeReport} ChangeReport */
/** @typedef {{path: string, value?: unknown}} Edit without a value, it resets the setting or removes the entry */

/**
 * Says where a change is in force, and updates the forms.
 * @param {ChangeReport} report
 */
export async function reportSaved({ nodes }) {
  const late = nodes ? [...nodes.off, ...nodes.unconfirmed] : [];
  const text = nodes && [
    `Saved on ${format.count(nodes.applied.length - (nodes.unsaved ? 1 : 0), "node")}.`,
    nodes.unsaved && `The card of ${nodes.unsaved} has failed, so it forgets the change when it restarts.`,
    late.length > 0 && `${format.list(late)} will get it later.`,
    nodes.older.length > 0 && `An older version runs on ${format.list(nodes.older)}, and doesn't get it.`,
  ];
  toast(text?.filter(Boolean).join(" ") ?? "Nothing was changed.", nodes?.older.length || nodes?.unsaved ? "warn" : "good");
  await refreshSettings();
}

/**
 * Makes one change. An error of the API has the problems of single settings in `body.error.fields`.
 * @param {{edits?: Edit[], toml?: string, original?: string, undo?: string, revision?: number}} change
 * @param {{title: string, submit: string, danger?: boolean}} [question] makes it ask in any case
 * @param {Element} [form] whose labels the warnings use
 * @returns {Promise<ChangeReport | null>} null if the user has cancelled
 */
export async function saveSettings(change, question, form) {
  /** @type {ChangeReport} */
  const preview = await api.patch("/api/settings", { ...change, dry_run: true }, { retry: true });
  if (form) preview.notes = preview.notes.map((note) => relabelNote(form, note));
  const seconds = preview.undo_after;
  const address = seconds ? newAddress(preview) : null;
  if (preview.differences.length > 0 && (question || seconds || preview.notes.length > 0)) {
    const where = address ? `Have your password ready: you sign in again at ${address.host}.` : "";
    const warning = seconds && notice("accent", `This could lock you out, so it's undone unless you keep it within ${seconds} seconds. ${where}`);
    if (!(await formDialog(question ?? { title: "Save this change?", submit: "Save" }, changePreview(preview), warning))) return null;
  }
  const request = api.patch("/api/settings", change);
  if (seconds) return keepDialog(preview, address, request);
  const report = await request;
  await reportSaved(report);
  return report;
}
