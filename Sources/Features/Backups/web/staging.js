// The steps of a restore, which go on while other pages are shown: reading the file, choosing options, and applying it.
import { APIError, api } from "../../api.js";
import { session } from "../../session.js";
import { announce, field, formDialog, h, isAbort, toast, toastError } from "../../ui/index.js";
import { post } from "../../upload/send.js";

/** @typedef {{credentials?: boolean, app_state?: boolean, keep_added?: boolean, nodes?: Record<string, string>}} Options */
/** @typedef {{done: string[], undo: string[], waiting: string[], notes: string[]}} Result */
/**
 * @typedef {object} Restore
 * @property {string} name the file's
 * @property {(headers: Record<string, string>, signal: AbortSignal) => Promise<any>} read has the node verify the file
 * @property {AbortController} controller
 * @property {Options} options only those that the owner has touched, because their defaults differ from both choices
 * @property {number} [fraction] of an upload
 * @property {import("./preview.js").Preview} [preview]
 * @property {boolean} [isApplying]
 * @property {Result} [result]
 * @property {unknown} [error] of the last step
 */

const maxKeyFileSize = 4096;

/** Has an event "change". */
export const changes = new EventTarget();
/** @type {Restore | undefined} */
let restore;
export const currentRestore = () => restore;

const notify = () => changes.dispatchEvent(new Event("change"));
/** Whether the page that shows the restore is open. Otherwise its outcome is a toast. */
const isShown = () => document.querySelector(".restore") !== null;

/** Forgets the restore, and has the node delete its copy of the file. */
export function reset() {
  restore?.controller.abort();
  // The node also deletes it after an hour.
  if (restore?.preview && !restore.isApplying && !restore.result) api.delete(`/api/restore/${restore.preview.id}`).catch(() => {});
  restore = undefined;
  notify();
}
session.onChange(reset);
addEventListener("beforeunload", (event) => {
  if (restore && !restore.error && (!restore.preview || restore.isApplying)) event.preventDefault();
});

/**
 * Asks for the recovery key. Resolves to "" for the cluster's own, and to nothing if the owner cancels.
 * @param {boolean} isRequired @returns {Promise<string | undefined>}
 */
async function askForKey(isRequired) {
  let key;
  /** @param {import("../../ui/form.js").Values} values */
  async function onsubmit({ text, file }) {
    const given = text.trim() || (await file.slice(0, maxKeyFileSize).text());
    const found = /AGE-SECRET-KEY-1[A-Z0-9]+/i.exec(given)?.[0];
    if (!found && (given || isRequired)) throw new Error("That isn't a recovery key. One starts with AGE-SECRET-KEY-1.");
    key = found ?? "";
  }
  await formDialog(
    { title: "The backup's recovery key", submit: "Continue", onsubmit },
    h("p", { class: "quiet" }, "You see what's inside before anything changes.", !isRequired && " If this cluster has made the backup, you can leave both fields empty."),
    field("Recovery key", { name: "text", type: "password", placeholder: "AGE-SECRET-KEY-1…" }),
    field("Or its file", { name: "file", type: "file" }),
  );
  return key;
}

/** @param {string} name @param {Restore["read"]} read @param {string} key */
async function stage(name, read, key) {
  if (restore?.isApplying) return;
  reset();
  /** @type {Restore} */
  const current = { name, read, controller: new AbortController(), options: {} };
  restore = current;
  notify();
  try {
    current.preview = await read(key ? { "Bramble-Recovery-Key": key } : {}, current.controller.signal);
    if (current.preview?.losses?.length) await choose({ keep_added: true });
    announce("The backup is checked. Nothing has changed yet.");
  } catch (error) {
    if (isAbort(error)) return;
    current.error = error;
    if (!isShown()) toastError(error);
  }
  notify();
}

/**
 * Whether another key may help. The refusal of a kept backup has no code of its own.
 * @param {unknown} error
 */
export const needsKey = (error) => error instanceof APIError && (["needs_key", "wrong_key"].includes(error.code) || error.message.includes("recovery key"));

/** Reads the file again, after asking for another key. */
export async function retryWithKey() {
  const key = await askForKey(true);
  if (key && restore) stage(restore.name, restore.read, key);
}

/** @param {File} file */
export async function stageFile(file) {
  const isEncrypted = (await file.slice(0, 18).text()) === "age-encryption.org";
  // An upload may take long, so the key is asked for first.
  const key = isEncrypted ? await askForKey(!(await api.get("/api/backup/key")).fingerprint) : "";
  /** @param {number} fraction */
  function onprogress(fraction) {
    if (restore) restore.fraction = fraction;
    notify();
  }
  if (key !== undefined) stage(file.name, async (headers, signal) => JSON.parse(await post("/api/restore", {}, file, signal, onprogress, headers)), key);
}

/**
 * Reads a kept backup, first with the cluster's own key.
 * @param {string} name @param {string} [from]
 */
export const stageKept = (name, from) =>
  void stage(name, (headers, signal) => api.post(`/api/backups/${encodeURIComponent(name)}/restore`, undefined, { query: { from }, headers, signal, timeout: 0 }), "");

/**
 * Changes options, and fetches what the restore does with them.
 * @param {Options} change
 */
export async function choose(change) {
  const current = restore;
  if (!current?.preview) return;
  const options = { ...current.options, ...change, nodes: { ...current.options.nodes, ...change.nodes } };
  current.options = options;
  notify();
  const reply = await api.post(`/api/restore/${current.preview.id}/preview`, options, { retry: true }).then((preview) => ({ preview, error: undefined }), (error) => ({ error }));
  if (current.options === options) Object.assign(current, reply);
  notify();
}

/** Restores the file. The node goes on even if this page is closed. */
export async function apply() {
  const current = restore;
  if (!current?.preview) return;
  Object.assign(current, { isApplying: true, error: undefined });
  notify();
  try {
    current.result = await api.post(`/api/restore/${current.preview.id}/apply`, current.options, { timeout: 0 });
    (isShown() ? announce : toast)("The backup is restored.");
  } catch (error) {
    current.error = error;
    if (!isShown()) toastError(error);
  }
  current.isApplying = false;
  notify();
}
