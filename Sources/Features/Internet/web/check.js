// The check from outside, as the test of a guide's steps.
import { advice } from "../../advice.js";
import { api } from "../../api.js";
import { details, format, h } from "../../ui/index.js";

/** @typedef {import("../../types.js").OutsideReport} Report */
/** @typedef {import("../../pages/guides/steps.js").Result} Result */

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
