// Modal dialogs. The browser traps the focus in them, and returns it afterwards.
import { button } from "./button.js";
import { h, uniqueID, update } from "./dom.js";
import { form } from "./form.js";

/** @typedef {import("./dom.js").Child} Child */

/**
 * Opens a dialog. Escape, its close button and leaving the page close it.
 * @template [T=any]
 * @param {{title: string, wide?: boolean}} options
 * @param {(close: (result?: T) => void, signal: AbortSignal) => Child} content `signal` aborts when the dialog closes
 * @returns {Promise<T | undefined>} the result that was passed to `close`
 */
export function dialog({ title, wide }, content) {
  return new Promise((resolve) => {
    const id = uniqueID();
    const lifetime = new AbortController();
    const element = h("dialog", { class: wide && "wide", "aria-labelledby": id, onclose: () => close() });
    /** @param {T} [result] */
    function close(result) {
      element.close();
      element.remove();
      lifetime.abort();
      resolve(result);
    }
    // The close button comes last, so that the first field gets the focus.
    const closeButton = button("Close", { icon: "close", iconOnly: true, kind: "quiet", onclick: () => close() });
    update(element, h("h2", { id }, title), h("div", { class: "stack" }, content(close, lifetime.signal)), closeButton);
    addEventListener("hashchange", () => close(), { signal: lifetime.signal });
    document.body.append(element);
    element.showModal();
  });
}

/**
 * Opens a form in a dialog. It stays open, and shows the error, if `onsubmit` throws.
 * @param {{title: string, submit: string, danger?: boolean, wide?: boolean, onsubmit?: (values: import("./form.js").Values) => unknown}} options
 * @param {...Child} children
 * @returns {Promise<boolean>} whether it was submitted
 */
export async function formDialog({ title, submit, danger, wide, onsubmit }, ...children) {
  const result = await dialog({ title, wide }, (close) => {
    const cancel = button("Cancel", { onclick: () => close() });
    if (danger && !h("div", null, children).querySelector("input, select, textarea")) cancel.autofocus = true;
    /** @param {import("./form.js").Values} values */
    async function finish(values) {
      await onsubmit?.(values);
      close(true);
    }
    return form({ submit, danger, actions: cancel, onsubmit: finish }, children);
  });
  return result === true;
}

/**
 * Asks before an action. `confirm` is the button's text: a verb, such as "Restart".
 * @param {{title: string, text: Child, confirm: string, danger?: boolean, action?: () => unknown}} options `action` runs while the dialog is open
 */
export const confirmDialog = ({ title, text, confirm, danger, action }) =>
  formDialog({ title, submit: confirm, danger, onsubmit: action }, h("div", { class: "quiet" }, text));
