// Short messages about the result of an action, and announcements for screen readers.
import { advice } from "../advice.js";
import { h } from "./dom.js";
import { icon } from "./icons.js";
import { toneIcons } from "./layout.js";

const maxToasts = 3;

/**
 * Shows a message. Warnings and errors stay until they are closed.
 * @param {import("./dom.js").Child} message a string goes through `advice`
 * @param {import("./layout.js").Tone} [tone]
 */
export function toast(message, tone = "good") {
  const area = document.getElementById("toasts");
  if (!area) return;
  const close = () => element.remove();
  const element = h(
    "div",
    { class: ["toast", tone], role: tone === "bad" ? "alert" : null },
    icon(toneIcons[tone]),
    h("div", { class: "grow" }, typeof message === "string" ? advice(message) : message),
    h("button", { class: "button quiet small icon-only", type: "button", "aria-label": "Dismiss", onclick: close }, icon("close")),
  );
  area.append(element);
  if (area.childElementCount > maxToasts) area.firstElementChild?.remove();
  const expire = () => (element.matches(":hover, :focus-within") ? setTimeout(expire, 2000) : close());
  if (tone !== "bad" && tone !== "warn") setTimeout(expire, 6000);
}

/**
 * Whether `error` only says that the user left the page or cancelled.
 * @param {unknown} error
 */
export const isAbort = (error) => error instanceof DOMException && error.name === "AbortError";

/**
 * The text of anything that was thrown.
 * @param {unknown} error
 */
export const errorMessage = (error) => (error instanceof Error ? error.message : String(error));

/** @param {unknown} error */
export function toastError(error) {
  if (!isAbort(error)) toast(errorMessage(error), "bad");
}

/**
 * Tells screen readers about a change that others can see.
 * @param {string} text
 */
export function announce(text) {
  document.getElementById("announcer")?.replaceChildren(h("p", null, text));
}
