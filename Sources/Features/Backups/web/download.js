// Downloads a new backup. The browser writes it to disk, and the node says how far it is and what it has.
import { api, saveFile, sleep } from "../../api.js";
import { message } from "../../pages/deploy/parts.js";
import { button, card, errorMessage, format, h, keep, notice, row, toast, update } from "../../ui/index.js";
import { ensureSavedKey } from "./key.js";

/**
 * @typedef {object} Download
 * @property {"waiting" | "running" | "done" | "failed"} state
 * @property {string} [file_name]
 * @property {number} bytes
 * @property {string} [error]
 * @property {{sites: number, programs: number, releases: number, state_folders: number, opted_out: string[], missing: string[], warnings: string[]}} [backup]
 */

/** @param {Download} download */
function outcome({ file_name: name, bytes, error, backup }) {
  if (error) return message("bad", error);
  if (!backup) return h("p", { class: "quiet" }, `${format.bytes(bytes)} so far`);
  const counts = /** @type {[number, string][]} */ ([[backup.sites, "site"], [backup.programs, "program"], [backup.releases, "release"], [backup.state_folders, "state folder"]]);
  const parts = counts.filter(([count]) => count > 0).map(([count, noun]) => format.count(count, noun));
  const optedOut = backup.opted_out.length > 0 && ` The state of ${format.list(backup.opted_out)} is left out, as the settings say.`;
  return [
    notice("good", h("code", null, name), ` has ${format.bytes(bytes)}: ${format.list([...parts, "the settings"], 5)}.`, optedOut),
    [...backup.missing, ...backup.warnings].map((text) => message("warn", text)),
  ];
}

/** @param {AbortSignal} signal */
export function downloadCard(signal) {
  const result = keep(h("div", { class: "stack download" }));

  async function onclick() {
    if (!(await ensureSavedKey())) return;
    const { id, path, file_name: name } = await api.post("/api/backup/downloads");
    saveFile(path, name);
    /** @type {Download} */
    let download = { state: "waiting", bytes: 0 };
    // This goes on while other pages are shown, so that a failure isn't missed.
    while (download.state === "waiting" || download.state === "running") {
      update(result, outcome(download));
      await sleep(500);
      download = await api.get(`/api/backup/downloads/${id}`).catch((error) => ({ state: "failed", error: errorMessage(error) }));
    }
    update(result, outcome(download));
    const faults = download.error ?? download.backup?.missing.join(" ");
    if (faults) toast(faults, download.error ? "bad" : "warn");
    else toast(signal.aborted ? `${name} is complete.` : "The backup is complete.");
  }

  const text = "A new backup, straight to this device. Any PC opens it with age and tar.";
  return card({ icon: "download", title: "A backup to take along", text }, result, row(button("Download a backup", { icon: "download", onclick })));
}
