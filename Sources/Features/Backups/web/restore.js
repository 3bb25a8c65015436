// The restore: the box that takes a file, and then each of its steps.
import { advice } from "../../advice.js";
import { latest, subscribe } from "../../stream.js";
import { button, errorMessage, format, h, icon, meter, row, toastError, update } from "../../ui/index.js";
import { box } from "../../upload/box.js";
import { placeCard } from "./places.js";
import { previewView, resultView } from "./preview.js";
import { changes, currentRestore, needsKey, reset, retryWithKey, stageFile } from "./staging.js";
import { waitingCards } from "./waiting.js";

/** @param {FileList | null | undefined} files */
const take = (files) => files?.[0] && stageFile(files[0]).catch(toastError);

function invitation() {
  /** @param {any} event */
  function onchange({ currentTarget: input }) {
    take(input.files);
    input.value = "";
  }
  const pick = () => /** @type {HTMLElement | null} */ (document.querySelector("[name=backup]"))?.click();
  const text = "Or a tar of an earlier version's data folder. You see what's inside before anything changes.";
  return box("idle", icon("archive"), "Drop a backup here", text, row(button("Choose a file", { kind: "primary", icon: "file", onclick: pick })), h("input", { type: "file", name: "backup", hidden: true, onchange }));
}

/** @param {import("./staging.js").Restore} current */
function step(current) {
  const { name, fraction, preview, isApplying, result, error } = current;
  const spinner = h("span", { class: "spinner" });
  if (result) return resultView(result);
  if (isApplying) return box("applying", spinner, "Restoring", "Each Pi gets the backup. Leave them plugged in.");
  if (preview) return previewView(current, preview);
  if (error) {
    const actions = row(needsKey(error) && button("Enter the key", { kind: "primary", icon: "key", onclick: retryWithKey }), button("Choose another file", { onclick: reset }));
    return box("failed", icon(needsKey(error) ? "lock" : "error"), `“${name}” can't be opened`, advice(errorMessage(error)), actions);
  }
  const isSending = fraction !== undefined && fraction < 1;
  const progress = isSending && meter(fraction, { label: "Upload", progress: true });
  return box("reading", spinner, `Reading “${name}”`, isSending ? `${format.percent(fraction)} sent` : "The Pi checks every part of it.", progress, button("Cancel", { onclick: reset }));
}

/** @param {AbortSignal} signal */
export function restoreView(signal) {
  const element = h("div", { class: "stack restore", tabindex: -1 });
  const places = placeCard(signal);
  function render() {
    const [status, hadFocus] = [latest("status"), element.contains(document.activeElement)];
    const waiting = status && waitingCards(status);
    const restore = currentRestore();
    update(element, restore ? [step(restore), restore.result && waiting] : [waiting, invitation(), places]);
    if (hadFocus && !element.contains(document.activeElement)) element.focus();
  }
  /** @param {DragEvent} event */
  function ondrag(event) {
    if (document.querySelector("dialog")) return;
    // This also keeps the browser from leaving the page for the file.
    event.preventDefault();
    element.querySelector("[data-state=idle]")?.classList.toggle("over", event.type === "dragover");
    if (event.type === "drop" && !currentRestore()) take(event.dataTransfer?.files);
  }
  for (const type of /** @type {const} */ (["dragover", "dragleave", "drop"])) addEventListener(type, ondrag, { signal });
  changes.addEventListener("change", render, { signal });
  render();
  subscribe("status", render, signal);
  return element;
}
