// The recovery key: showing it, confirming that it is saved, and replacing it.
import { api, every, saveFile } from "../../api.js";
import { badge, button, card, confirmDialog, copyable, field, formDialog, h, load, notice, row, toast } from "../../ui/index.js";

/** @typedef {{fingerprint?: string, saved: boolean}} KeyState */

const path = "/api/backup/key";
const changes = new EventTarget();

/**
 * Shows the key, and resolves to whether the owner has saved it. The cluster makes one if it has none.
 * @returns {Promise<boolean>}
 */
export async function showKey() {
  const { fingerprint, saved, key, file_text: text } = await api.post(path, undefined, { retry: true });
  const onclick = () => saveFile(new Blob([text], { type: "text/plain" }), `bramble-recovery-key-${fingerprint}.txt`);
  async function confirm() {
    await api.post(`${path}/saved`, { fingerprint }, { retry: true });
    toast("The key counts as saved.");
  }
  const isConfirmed = await formDialog(
    { title: "Your recovery key", submit: saved ? "Done" : "I've saved it", onsubmit: saved ? undefined : confirm },
    h("p", { class: "quiet" }, "Only this key opens your backups, and nobody can recover it. Keep it in a password manager or on paper, apart from the backups."),
    copyable(key, "the key"),
    button("Download the key", { icon: "download", onclick }),
    location.protocol === "http:" && notice("neutral", "This page isn't encrypted. Use it only on a network that you trust."),
    !saved && field("I have a copy that isn't on the Pis", { name: "sure", type: "checkbox", required: true }),
  );
  changes.dispatchEvent(new Event("change"));
  return saved || isConfirmed;
}

/** Resolves to whether the key is saved, and asks the owner to save it if it isn't. */
export const ensureSavedKey = async () => (await api.get(path)).saved || showKey();

/** @param {string} fingerprint */
async function replaceKey(fingerprint) {
  const text = "Do this if somebody else has seen the key. Earlier backups still need the old one, so keep it. The nightly backup waits until you have saved the new one.";
  const action = () => api.post(`${path}/new`, { fingerprint });
  if (await confirmDialog({ title: "Replace the recovery key?", text, confirm: "Replace", danger: true, action })) await showKey();
}

/** @param {AbortSignal} signal */
export function keyCard(signal) {
  const element = h("div", { class: "cell" });
  const reload = load(element, () => api.get(path, { signal }), (/** @type {KeyState} */ { fingerprint, saved }) =>
    card(
      {
        icon: "key",
        title: ["Recovery key ", saved ? badge("Saved", "good") : fingerprint && badge("Not saved yet", "warn")],
        text: ["Only this key opens your backups.", fingerprint ? [" Its fingerprint is ", h("code", null, fingerprint), "."] : " The cluster makes the key when you first ask for it."],
      },
      row(button("Show the key", { icon: "eye", onclick: showKey }), fingerprint && button("Replace the key", { kind: "quiet", onclick: () => replaceKey(fingerprint) })),
    ),
  );
  changes.addEventListener("change", reload, { signal });
  every(5000, signal, reload);
  return element;
}
