// The page Settings: its navigation, and the section that the URL names.
import { extensions } from "../extensions.js";
import { emptyState, h, keep, pageHeader, tabs, update } from "../ui/index.js";
import { provisionalBanner } from "./settings/keep.js";

/** Each of the frame's sections is a module in `settings/` with a `show` function, like a page. */
const sections = [
  ["general", "All settings"],
  ["toml", "TOML"],
  ["history", "History"],
  ["passwords", "Passwords"],
  ["tokens", "Tokens"],
  ["private", "Private pages"],
  ["ssh", "SSH keys"],
];

/** @param {import("../router.js").Page} page */
export async function show(page) {
  const [first = "general", ...path] = page.path;
  // The banner asks whether to keep a change, and the history shows what became of it.
  const name = first === "keep" ? "history" : first;
  const root = keep(h("div", { class: "stack" }));
  const added = extensions.flatMap(({ settingsPage }) => settingsPage ?? []);
  const links = [...sections, ...added.map((each) => [each.name, each.title])].map(([key, label]) => ({ label, href: `#/settings/${key}`, current: key === name }));
  update(
    page.root,
    pageHeader("Settings", { text: "Change them once, and all nodes follow." }),
    provisionalBanner(page.signal),
    h("div", { class: "settings" }, tabs("Settings", links), root),
  );
  if (!links.some((link) => link.current)) return update(root, emptyState({ icon: "search", title: "There's no such section" }));
  const section = added.find((each) => each.name === name) ?? (await import(`./settings/${name}.js`));
  if (!page.signal.aborted) await section.show({ ...page, root, path });
}
