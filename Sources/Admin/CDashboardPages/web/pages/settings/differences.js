// Shows what a change of the settings does.
import { advice } from "../../advice.js";
import { badge, h, notice } from "../../ui/index.js";
import { mask } from "./control.js";

/** @typedef {{path: string, before: string, after: string, lost?: boolean}} Difference */
/**
 * @typedef {object} ChangeReport
 * @property {string} [id]
 * @property {Difference[]} differences
 * @property {string[]} notes
 * @property {number} [undo_after]
 * @property {Record<"applied" | "off" | "unconfirmed" | "older", string[]> & {unsaved?: string}} [nodes]
 */

/** @param {Difference[]} differences */
export const differenceList = (differences) =>
  h(
    "ul",
    { class: "plain-list differences" },
    differences.map(({ path, before, after, lost }) =>
      h(
        "li",
        null,
        h("code", null, path),
        h("del", { class: "bad mono" }, before),
        h("span", { class: "quiet" }, "to"),
        h("ins", { class: "good mono" }, after),
        before === after && after.includes(mask) && badge("Another secret"),
        lost && badge("Lost against a change made elsewhere", "warn"),
      ),
    ),
  );

/** @param {ChangeReport} report */
export const changePreview = (report) => [differenceList(report.differences), report.notes.map((note) => notice("warn", advice(note)))];
