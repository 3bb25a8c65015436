import { pageHeader, update } from "../ui/index.js";

/** @param {import("../router.js").Page} page */
export function show({ root }) {
  update(root, pageHeader("Events and logs"));
}
