// What a page shows while it has no content: empty, loading and failed.
import { advice } from "../advice.js";
import { button } from "./button.js";
import { h, update } from "./dom.js";
import { icon } from "./icons.js";
import { errorMessage, isAbort } from "./toast.js";

/** @typedef {import("./dom.js").Child} Child */

/** @param {{icon: import("./icons.js").IconName, title: string, text?: Child, actions?: Child, tone?: import("./layout.js").Tone}} options */
export const emptyState = ({ icon: name, title, text, actions, tone = "accent" }) =>
  h(
    "div",
    { class: "state", key: `state ${title}` },
    h("span", { class: ["tile large", tone] }, icon(name)),
    h("p", { class: "state-title" }, title),
    text && h("p", { class: "quiet" }, text),
    actions && h("div", { class: "row" }, actions),
  );

/** @param {string} [label] for screen readers */
export const loadingState = (label = "Loading") =>
  h(
    "div",
    { class: "skeleton", role: "status", key: "loading" },
    h("span", { class: "visually-hidden" }, label),
    [1, 2, 3].map(() => h("div")),
  );

/** @param {unknown} error @param {() => unknown} [retry] */
export function errorState(error, retry) {
  const text = advice(errorMessage(error));
  const actions = retry && button("Try again", { icon: "refresh", onclick: retry });
  return h("div", { role: "alert", key: "error" }, emptyState({ icon: "error", tone: "bad", title: "This didn't load", text, actions }));
}

/**
 * Shows the loading state in `parent`, then `view` of the fetched value or the error state.
 * @template T
 * @param {Element} parent @param {() => Promise<T>} fetchValue @param {(value: T, reload: () => Promise<void>) => Child} view
 * @returns {() => Promise<void>} fetches again, and patches the content
 */
export function load(parent, fetchValue, view) {
  let latest = 0;
  async function reload() {
    const attempt = ++latest;
    try {
      const value = await fetchValue();
      if (attempt === latest) update(parent, view(value, reload));
    } catch (error) {
      if (attempt === latest && !isAbort(error)) update(parent, errorState(error, reload));
    }
  }
  update(parent, loadingState());
  reload();
  return reload;
}
