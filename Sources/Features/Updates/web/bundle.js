// The box that takes a bundle or its URL. An upload continues while other pages are shown.
import { advice } from "../../advice.js";
import { api } from "../../api.js";
import { session } from "../../session.js";
import { button, card, errorMessage, field, form, format, h, icon, isAbort, meter, row, toastError } from "../../ui/index.js";
import { box } from "../../upload/box.js";
import { post } from "../../upload/send.js";

/** @type {{name: string, controller: AbortController, fraction: number, error?: unknown} | undefined} */
let upload;
/** @type {(() => void) | undefined} */
let render;

/** Whether the switch below the blocked versions is on. */
const isRetry = () => document.querySelector("[name=retry]:checked") !== null;

function reset() {
  upload?.controller.abort();
  upload = undefined;
  render?.();
}
session.onChange(reset);
addEventListener("beforeunload", (event) => {
  if (upload && !upload.error) event.preventDefault();
});

/**
 * Throws for the other files of a release, before a long upload.
 * @param {string} name
 */
function checkName(name) {
  const hint = "An update is a file whose name ends in .raucb.";
  if (/\.deb$/i.test(name)) throw new Error(`That's a package, which apt installs. ${hint}`);
  if (/\.img(\.xz)?$/i.test(name)) throw new Error(`That's an image for flashing a card. ${hint}`);
}

/** @param {File | undefined} file */
async function install(file) {
  if (!file || (upload && !upload.error)) return;
  /** @type {NonNullable<typeof upload>} */
  const current = { name: file.name, controller: new AbortController(), fraction: 0 };
  upload = current;
  /** @param {number} fraction */
  function onprogress(fraction) {
    current.fraction = fraction;
    render?.();
  }
  const retry = isRetry();
  onprogress(0);
  try {
    checkName(file.name);
    const { digest } = JSON.parse(await post("/api/update/bundle", {}, file, current.controller.signal, onprogress));
    await api.post("/api/update", { digest, retry });
    reset();
  } catch (error) {
    if (isAbort(error)) return;
    current.error = error;
    if (render) render();
    else toastError(error);
  }
}

/** @param {any} event */
function onchange({ currentTarget: input }) {
  install(input.files[0]);
  input.value = "";
}

function dropBox() {
  const pick = () => /** @type {HTMLElement | null} */ (document.querySelector("[name=bundle]"))?.click();
  const picker = [row(button("Choose a file", { kind: "primary", icon: "file", onclick: pick })), h("input", { type: "file", name: "bundle", hidden: true, onchange })];
  if (!upload) return box("idle", icon("upload"), "Drop an update here", "Its name ends in .raucb. The update starts as soon as a Pi has verified it.", picker);
  const { name, fraction, error } = upload;
  if (error) return box("failed", icon("error"), `“${name}” wasn't installed`, advice(errorMessage(error)), picker);
  const text = fraction < 1 ? `${format.percent(fraction)} sent` : "A Pi checks its signature.";
  const progress = fraction < 1 && meter(fraction, { label: "Upload", progress: true });
  return box("reading", h("span", { class: "spinner" }), `Reading “${name}”`, text, progress, button("Cancel", { onclick: reset }));
}

/** @param {boolean} hidden the form stays meanwhile, because a download that has begun may still be refused */
export function bundleBox(hidden) {
  /** @param {import("../../ui/form.js").Values} values */
  const onsubmit = ({ url }) => api.post("/api/update", { url: url.trim(), retry: isRetry() }).then(reset);
  const address = field("Address of the update", { name: "url", inputmode: "url", required: true, placeholder: "https://…/bramble.raucb" });
  const download = card({ icon: "link", title: "Or let a Pi download it", text: "One Pi downloads it, and passes it on." }, form({ submit: "Download and install", onsubmit }, address));
  return h("div", { class: "pair bundle", key: "bundle", hidden }, dropBox(), download);
}

/**
 * Takes dropped files, and calls `onupdate` when the box has changed, until `signal` aborts.
 * @param {() => void} onupdate @param {AbortSignal} signal
 */
export function watchDrops(onupdate, signal) {
  render = onupdate;
  signal.addEventListener("abort", () => {
    render = undefined;
  });
  /** @param {DragEvent} event */
  function ondrag(event) {
    if (!event.dataTransfer?.types.includes("Files")) return;
    // This also keeps the browser from leaving the page for the file.
    event.preventDefault();
    const target = !document.querySelector("dialog") && document.querySelector(".bundle:not([hidden]) .upload");
    if (!target) return;
    target.classList.toggle("over", event.type === "dragover");
    if (event.type === "drop") install(event.dataTransfer.files[0]);
  }
  for (const type of /** @type {const} */ (["dragover", "dragleave", "drop"])) addEventListener(type, ondrag, { signal });
}
