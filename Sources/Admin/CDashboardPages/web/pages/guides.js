// The page Guides: their list, and the one that the URL names.
import { h, keep, pageHeader, update } from "../ui/index.js";
import { guideLinks, guides } from "./guides/list.js";

/** @param {import("../router.js").Page} page */
export async function show(page) {
  const guide = guides().find(({ name }) => name === page.path[0]);
  if (!guide) return update(page.root, pageHeader("Guides", { text: "Short steps, and Bramble tests each one." }), guideLinks());
  const { title, text } = guide;
  const root = keep(h("div", { class: "stack guide" }));
  update(page.root, pageHeader(title, { text, back: { href: "#/guides", label: "Guides" } }), root);
  await guide.show({ ...page, root, path: page.path.slice(1) });
}
