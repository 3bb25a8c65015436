// The guides, and the cards that lead to them.
import { extensions } from "../../extensions.js";
import { h, icon } from "../../ui/index.js";

export const guides = () => extensions.flatMap(({ guide }) => guide ?? []);

/** @param {2 | 3} [level] that of the cards' headings */
export const guideLinks = (level = 2) =>
  h(
    "div",
    { class: "grid" },
    guides().map(({ name, icon: symbol, title, text }) =>
      h("a", { class: "card", href: `#/guides/${name}` }, h("span", { class: "tile accent" }, icon(symbol)), h("div", null, h(`h${level}`, null, title), h("p", { class: "quiet" }, text))),
    ),
  );
