// The guides, and the cards that lead to them.
import { h, icon } from "../../ui/index.js";

/**
 * Each guide's module, icon, title and purpose.
 * @type {[string, import("../../ui/icons.js").IconName, string, string][]}
 */
export const guides = [
  ["name", "lock", "Your own name, with HTTPS", "Serve your site under a name like example.org."],
  ["tunnel", "tunnel", "A tunnel", "Let the Internet in without changing your router."],
  ["home", "home", "A second home", "Keep your site up through a power cut."],
];

/** @param {2 | 3} [level] that of the cards' headings */
export const guideLinks = (level = 2) =>
  h(
    "div",
    { class: "grid" },
    guides.map(([name, symbol, title, text]) =>
      h("a", { class: "card", href: `#/guides/${name}` }, h("span", { class: "tile accent" }, icon(symbol)), h("div", null, h(`h${level}`, null, title), h("p", { class: "quiet" }, text))),
    ),
  );
