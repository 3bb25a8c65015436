// Buttons, and links that look like them.
import { h } from "./dom.js";
import { icon } from "./icons.js";
import { toast, toastError } from "./toast.js";

/**
 * @typedef {object} ButtonOptions
 * @property {(event: MouseEvent) => unknown} [onclick] while its promise is pending, the button is busy; an error becomes a toast
 * @property {string} [href] makes it a link; one that leaves the dashboard opens in a new tab
 * @property {"primary" | "danger" | "quiet"} [kind]
 * @property {import("./icons.js").IconName} [icon]
 * @property {boolean} [iconOnly] shows the label only as a tooltip
 * @property {boolean} [small]
 * @property {boolean} [disabled]
 * @property {boolean} [submit]
 * @property {string} [label] a longer name for screen readers, which starts with the visible one
 */

/** @param {string} text @param {ButtonOptions} [options] @returns {HTMLElement} */
export function button(text, options = {}) {
  const { onclick, href, iconOnly } = options;
  const props = {
    class: ["button", options.kind, options.small && "small", iconOnly && "icon-only"],
    "aria-label": options.label ?? (iconOnly ? text : null),
    title: iconOnly && text,
  };
  const content = [options.icon && icon(options.icon), !iconOnly && text];
  if (href) return h("a", { ...props, href, ...(href.startsWith("#") ? {} : { target: "_blank", rel: "noreferrer" }) }, content);
  /** @param {MouseEvent} event */
  const run = (event) => whileBusy(/** @type {Element} */ (event.currentTarget), () => onclick?.(event)).catch(toastError);
  const type = options.submit ? "submit" : "button";
  return h("button", { ...props, type, disabled: options.disabled, onclick: onclick && run }, content);
}

/**
 * Runs `action` unless `element` is busy. The element isn't disabled meanwhile, because it would lose the focus.
 * @param {Element} element @param {() => unknown} action
 */
export async function whileBusy(element, action) {
  if (element.hasAttribute("aria-busy")) return;
  element.setAttribute("aria-busy", "true");
  try {
    await action();
  } finally {
    element.removeAttribute("aria-busy");
  }
}

/**
 * A value such as a token or a fingerprint, with a button that copies it.
 * @param {string} text @param {string} [what]
 */
export function copyable(text, what = "") {
  /** @param {MouseEvent} event */
  function onclick(event) {
    // navigator.clipboard doesn't exist over plain HTTP.
    const code = /** @type {Element} */ (event.currentTarget).previousElementSibling;
    if (code) getSelection()?.selectAllChildren(code);
    toast(document.execCommand("copy") ? "Copied." : "The text is selected. Copy it with your keyboard.");
  }
  const copy = button(`Copy ${what}`.trim(), { icon: "copy", iconOnly: true, kind: "quiet", small: true, onclick });
  return h("span", { class: "copyable" }, h("code", null, text), copy);
}
