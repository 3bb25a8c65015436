// The Overview: one sentence, the Pis, and the features' cards.
import { extensions } from "../extensions.js";
import { h, update } from "../ui/index.js";
import { pis } from "./overview/pis.js";
import { summary } from "./overview/summary.js";

/** @param {import("../router.js").Page} page */
export function show({ root, signal }) {
  root.classList.add("overview");
  update(root, h("h1", { class: "visually-hidden" }, "Overview"), summary(signal), pis(signal), extensions.map(({ overviewCard }) => overviewCard?.(signal)));
}
