// What the guides are made of: numbered steps with the result of their test, and the check from outside.
import { advice } from "../../advice.js";
import { api } from "../../api.js";
import { details, format, h, icon, notice } from "../../ui/index.js";

/** @typedef {import("../../ui/dom.js").Child} Child */
/** @typedef {import("../settings/outside.js").Report} Report */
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
 * Runs `bramble check --outside`.
 * @param {string | undefined} name @param {AbortSignal} signal @returns {Promise<Report & {ipv4?: string}>}
 */
export const checkOutside = (name, signal) => api.post("/api/outside-check", { name }, { signal, timeout: 150_000, retry: true });

/**
 * The result of a step that some findings of that check are about.
 * @param {Report | null} report @param {RegExp} subjects @returns {Result | null}
 */
export function findingsResult(report, subjects) {
  const findings = report?.findings.filter(({ subject }) => subjects.test(subject)) ?? [];
  if (findings.length === 0) return null;
  const faults = findings.filter(({ mark }) => mark !== "good");
  const tone = faults.length === 0 ? "good" : faults.some(({ mark }) => mark === "problem") ? "bad" : "warn";
  /** @param {string} subject @param {string} text */
  const line = (subject, text) => h("p", null, h("strong", null, `${subject[0].toUpperCase()}${subject.slice(1)}: `), advice(text));
  const lines = (faults.length > 0 ? faults : findings).map((finding) => line(finding.subject, `${finding.found}. ${finding.advice ?? ""}`));
  if (faults.length < 2) return { tone, text: lines };
  return { tone, text: [faults.map(({ subject, found }) => line(subject, `${found.split(". ")[0]}.`)), details("What to do", lines)] };
}

/** @param {Report} report @returns {Result} the check's verdict, with what is wrong */
export function verdictResult(report) {
  if (report.verdict === "reachable") return { tone: "good", text: format.sentence(report.summary) };
  const faults = findingsResult(report, /./);
  return faults && faults.tone !== "good" ? faults : { tone: "warn", text: format.sentence(report.summary) };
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
