// Forms and their fields. What the user has typed survives `update`.
import { advice } from "../advice.js";
import { button, whileBusy } from "./button.js";
import { h, uniqueID } from "./dom.js";
import { notice } from "./layout.js";
import { errorMessage, isAbort } from "./toast.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {import("./dom.js").Props} Props */
/**
 * The values of a form by field name: a boolean for a checkbox, otherwise a string.
 * @typedef {Record<string, any>} Values
 */

/** @type {WeakSet<Element>} */
const edited = new WeakSet();

/**
 * Opens the `details` around a control.
 * @param {Element} control
 */
export const unfold = (control) => control.closest("details")?.setAttribute("open", "");

/**
 * A form with a submit button, which is busy while `onsubmit` runs. An error that it throws is shown above the button.
 * @param {object} options
 * @param {string} options.submit the button's text
 * @param {(values: Values, form: HTMLFormElement) => unknown} options.onsubmit
 * @param {boolean} [options.danger]
 * @param {Child} [options.actions] more buttons
 * @param {string} [options.key] a form with another key starts with fresh values
 * @param {...Child} children
 */
export function form({ submit, onsubmit, danger, actions, key }, ...children) {
  /** @param {SubmitEvent} event */
  async function handle(event) {
    event.preventDefault();
    const element = /** @type {HTMLFormElement} */ (event.currentTarget);
    const errors = element.querySelector(":scope > .form-error");
    errors?.replaceChildren();
    try {
      await whileBusy(element.querySelector("[type=submit]") ?? element, () => onsubmit(valuesOf(element), element));
    } catch (error) {
      if (isAbort(error)) return;
      errors?.replaceChildren(notice("bad", advice(errorMessage(error))));
      // The error names no control, so it may be about any that was edited.
      for (const control of element.elements) if (edited.has(control)) unfold(control);
    }
  }
  return h(
    "form",
    { class: "stack", key, onsubmit: handle, oninput: (/** @type {any} */ event) => edited.add(event.target) },
    children,
    h("div", { class: "form-error", role: "alert", key: "error", "data-unmanaged": true }),
    h("div", { class: "row form-actions", key: "actions" }, button(submit, { submit: true, kind: danger ? "danger" : "primary" }), actions),
  );
}

/** @param {HTMLFormElement} element @returns {Values} */
export function valuesOf(element) {
  /** @type {Values} */
  const values = Object.fromEntries(new FormData(element));
  for (const box of element.querySelectorAll("input")) if (box.type === "checkbox") values[box.name] = box.checked;
  return values;
}

/**
 * A labelled input; a select with `options`; a textarea with `rows`; a switch with `type: "checkbox"`.
 * All other properties, such as `name`, `value`, `required` and `oninput`, go to the control.
 * @param {string} label
 * @param {{hint?: Child, options?: (string | [string, string])[]} & Props} properties `options` are values, or values with labels
 */
export function field(label, { hint, options, ...rest }) {
  const [id, hintID] = [uniqueID(), uniqueID()];
  const props = { ...rest, id, key: "control", "aria-describedby": hint ? hintID : null, oninvalid: (/** @type {any} */ event) => unfold(event.currentTarget) };
  const text = { spellcheck: "false", autocapitalize: "off", autocomplete: "off" };
  const choices = options
    ?.map((option) => (typeof option === "string" ? [option, option] : option))
    .map(([value, title]) => h("option", { value, key: value, selected: value === rest.value }, title));
  const control = choices
    ? h("select", { ...props, value: null }, choices)
    : h(rest.rows ? "textarea" : "input", { ...text, ...props });
  return h(
    "div",
    { class: ["field", rest.type === "checkbox" && "switch"], key: rest.name ?? label },
    h("label", { for: id }, label),
    control,
    hint && h("p", { class: "hint", id: hintID, key: "hint" }, hint),
  );
}
