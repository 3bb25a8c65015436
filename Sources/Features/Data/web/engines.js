// The box that takes the file with the database engines.
import { advice } from "../../advice.js";
import { button, errorMessage, format, h, icon, isAbort, meter, row, toast } from "../../ui/index.js";
import { box } from "../../upload/box.js";
import { post } from "../../upload/send.js";

/**
 * Takes dropped files until `signal` aborts. Returns the function that draws the box.
 * @param {() => void} render @param {AbortSignal} signal
 */
export function enginesBox(render, signal) {
  /** @type {{name: string, fraction: number, error?: unknown} | undefined} */
  let upload;

  /** @param {File | undefined} file */
  async function send(file) {
    if (!file || (upload && !upload.error)) return;
    /** @type {NonNullable<typeof upload>} */
    const current = { name: file.name, fraction: 0 };
    /** @param {number} fraction */
    function onprogress(fraction) {
      current.fraction = fraction;
      render();
    }
    upload = current;
    onprogress(0);
    try {
      const { postgres, processor } = JSON.parse(await post("/api/database/engines", {}, file, signal, onprogress));
      toast(`The Pis have PostgreSQL ${postgres} for ${processor}.`);
      upload = undefined;
    } catch (error) {
      if (isAbort(error)) return;
      current.error = error;
    }
    render();
  }

  /** @param {DragEvent} event */
  function ondrag(event) {
    if (!event.dataTransfer?.types.includes("Files")) return;
    // This also keeps the browser from leaving the page for the file.
    event.preventDefault();
    const target = document.querySelector(".upload");
    target?.classList.toggle("over", event.type === "dragover");
    if (target && event.type === "drop") send(event.dataTransfer.files[0]);
  }
  for (const type of /** @type {const} */ (["dragover", "dragleave", "drop"])) addEventListener(type, ondrag, { signal });

  /** @param {any} event */
  function onchange({ currentTarget: input }) {
    send(input.files[0]);
    input.value = "";
  }

  /** @param {boolean} isNeeded */
  return (isNeeded) => {
    const pick = () => /** @type {HTMLElement | null} */ (document.querySelector("[name=engines]"))?.click();
    const picker = [row(button("Choose a file", { icon: "file", onclick: pick })), h("input", { type: "file", name: "engines", hidden: true, onchange })];
    if (!upload) {
      const text = `The file is part of each release, and its name ends in .engines.${isNeeded ? "" : " The Pis change to it one after the other."}`;
      return box("idle", icon("upload"), isNeeded ? "Drop the database engines here" : "Drop newer engines here", text, picker);
    }
    const { name, fraction, error } = upload;
    if (error) return box("failed", icon("error"), `“${name}” wasn't installed`, advice(errorMessage(error)), picker);
    const text = fraction < 1 ? `${format.percent(fraction)} sent` : "A Pi checks its signature, and gives it to the others.";
    return box("reading", h("span", { class: "spinner" }), `Reading “${name}”`, text, fraction < 1 && meter(fraction, { label: "Upload", progress: true }));
  };
}
