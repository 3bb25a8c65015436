// What the guides are made of: numbered steps with the result of their test.
import { h, icon, notice } from "../../ui/index.js";

/** @typedef {import("../../ui/dom.js").Child} Child */
/**
 * What a step's test has found. The tone "good" ends the step.
 * @typedef {{tone: import("../../ui/layout.js").Tone, text: Child}} Result
 * @typedef {{title: string, body: Child, result?: Result | false | null}} Step
 */

/** @param {Step[]} list @param {Child} [finale] shown when all steps are done */
export function steps(list, finale) {
  const current = list.findIndex(({ result }) => !result || result.tone !== "good");
  const items = list.map(({ title, body, result }, index) => {
    const isDone = result && result.tone === "good";
    return h(
      "li",
      { class: ["card", isDone && "done"], key: title, "aria-current": index === current ? "step" : null },
      h("span", { class: "step-number", role: "img", "aria-label": isDone ? "Done:" : `Step ${index + 1}:` }, isDone ? icon("check") : index + 1),
      h("h2", null, title),
      h("div", { class: "stack" }, body, h("div", { role: "status", key: "result" }, result && notice(result.tone, result.text))),
    );
  });
  return [h("ol", { class: "plain-list stack" }, items), current < 0 && finale];
}

/**
 * The host in what a person has typed, which may be a URL or have umlauts.
 * @param {string} text
 */
export function hostOf(text) {
  try {
    return new URL(`http://${text.trim().replace(/^https?:\/\//i, "")}`).hostname;
  } catch {
    throw new Error("Write a name such as www.example.org.");
  }
}

/** @param {string} text @param {string} href */
export const link = (text, href) => h("a", href.startsWith("#") ? { href } : { href, target: "_blank", rel: "noreferrer" }, text);
