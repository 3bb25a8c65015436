// The parts that pages are made of. They hold no state, so they may be created again for each `update`.
import { h } from "./dom.js";
import { icon } from "./icons.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {import("./icons.js").IconName} IconName */
/** @typedef {"neutral" | "accent" | "good" | "warn" | "bad"} Tone */

/**
 * The page's h1, with a line below it and buttons beside it.
 * @param {string} title @param {{text?: Child, actions?: Child, back?: {href: string, label: string}}} options
 */
export const pageHeader = (title, { text, actions, back } = {}) =>
  h(
    "div",
    { class: "page-header", key: "page-header" },
    h(
      "div",
      null,
      back && h("a", { class: "back", href: back.href }, icon("left"), back.label),
      h("h1", null, title),
      text && h("p", { class: "quiet" }, text),
    ),
    actions && row(actions),
  );

/**
 * A card. Its title is an h2, unless `level` is 3.
 * @param {{title?: Child, text?: Child, icon?: IconName, actions?: Child, level?: 2 | 3, key?: string, class?: string}} options
 * @param {...Child} children
 */
export const card = (options, ...children) =>
  h(
    "section",
    { class: ["card", options.class], key: options.key },
    options.title &&
      h(
        "div",
        { class: "card-header", key: "card-header" },
        options.icon && h("span", { class: "tile accent" }, icon(options.icon)),
        h(
          "div",
          { class: "grow" },
          h(options.level === 3 ? "h3" : "h2", null, options.title),
          options.text && h("p", { class: "quiet" }, options.text),
        ),
        options.actions && row(options.actions),
      ),
    children,
  );

/**
 * Children side by side, wrapping.
 * @param {...Child} children
 */
export const row = (...children) => h("div", { class: "row" }, children);
/**
 * Children below each other.
 * @param {...Child} children
 */
export const stack = (...children) => h("div", { class: "stack" }, children);
/**
 * As many equal columns as fit.
 * @param {...Child} children
 */
export const grid = (...children) => h("div", { class: "grid" }, children);

/** @param {Child} text @param {Tone} [tone] @param {IconName} [name] */
export const badge = (text, tone = "neutral", name) => h("span", { class: ["badge", tone] }, name && icon(name), text);

/**
 * A bar for a level, or with `progress` for work that is going on.
 * @param {number} fraction from 0 to 1
 * @param {{label: string, text?: string, tone?: Tone, progress?: boolean}} options `label` and `text` are for screen readers
 */
export function meter(fraction, { label, text, tone = "accent", progress }) {
  const value = Math.round(Math.min(1, Math.max(0, fraction || 0)) * 100);
  const role = progress ? "progressbar" : "meter";
  return h(
    "div",
    { class: ["meter", tone], role, "aria-label": label, "aria-valuenow": value, "aria-valuetext": text },
    h("span", { style: { width: `${value}%` } }),
  );
}

/** @param {string} name @param {([Child, Child] | false | null | undefined | "" | 0)[]} pairs */
const pairList = (name, pairs) =>
  h(
    "dl",
    { class: name },
    pairs.map((pair) => pair && h("div", null, h("dt", null, pair[0]), h("dd", null, pair[1]))),
  );

/**
 * Labels with values, one pair on each line. Falsy entries are skipped.
 * @param {Parameters<typeof pairList>[1]} pairs
 */
export const facts = (pairs) => pairList("facts", pairs);
/**
 * Large numbers with labels, side by side.
 * @param {Parameters<typeof pairList>[1]} pairs
 */
export const figures = (pairs) => pairList("figures", pairs);

/** @type {Record<Tone, IconName>} */
export const toneIcons = { neutral: "info", accent: "info", good: "good", warn: "warning", bad: "error" };

/**
 * A coloured message. Pass the daemon's texts through `advice` first.
 * @param {Tone} tone @param {...Child} children
 */
export const notice = (tone, ...children) =>
  h("div", { class: ["notice", tone] }, icon(toneIcons[tone]), h("div", { class: "grow" }, children));

/**
 * The card at the top of a page that says in one sentence how things are.
 * @param {{tone: Tone, icon?: IconName, title: Child, isLong?: boolean, text: Child, detail?: Child, actions?: Child, code?: string}} options `code` is that of its condition
 * @param {...Child} children
 */
export const verdict = ({ tone, icon: name = tone === "good" ? "check" : toneIcons[tone], title, isLong, text, detail, actions, code }, ...children) =>
  h(
    "section",
    { class: ["card summary", tone], key: "verdict" },
    h(
      "div",
      { class: "verdict", "data-code": code },
      h("span", { class: "tile large" }, icon(name)),
      h("div", { class: "grow" }, h("h2", { class: isLong && "long", id: "verdict" }, title), h("p", null, text), detail && h("p", { class: "quiet small" }, detail)),
      actions,
    ),
    children,
  );

/**
 * Links to the parts of a page.
 * @param {string} label for screen readers @param {{label: string, href: string, current?: boolean}[]} items
 */
export const tabs = (label, items) =>
  h(
    "nav",
    { class: "tabs", "aria-label": label },
    items.map((item) => h("a", { href: item.href, "aria-current": item.current ? "page" : null }, item.label)),
  );

/**
 * A choice among a few views, such as "Hour" and "Day".
 * @template T
 * @param {string} label @param {[T, string][]} options values with labels @param {T} chosen @param {(value: T) => void} onchange
 */
export const segmented = (label, options, chosen, onchange) =>
  h(
    "div",
    { class: "segmented", role: "group", "aria-label": label },
    options.map(([value, text]) =>
      h("button", { type: "button", "aria-pressed": value === chosen, onclick: () => onchange(value) }, text),
    ),
  );

/**
 * A table. On a phone, each row becomes a block with the first cell as its title.
 * @template Row
 * @param {object} options
 * @param {string} options.label for screen readers
 * @param {({title: string, cell: (row: Row) => Child, kind?: "number" | "actions"} | false)[]} options.columns
 * @param {Row[]} options.rows
 * @param {(row: Row) => string | number} [options.key]
 * @param {Child} [options.empty] shown in place of a table without rows
 */
export function table({ label, columns, rows, key, empty }) {
  if (rows.length === 0 && empty) return h("div", { key: "empty" }, empty);
  const shown = columns.flatMap((column) => column || []);
  const heads = shown.map(({ title, kind }) =>
    h("th", { scope: "col", class: kind }, h("span", { class: kind === "actions" && "visually-hidden" }, title)),
  );
  /** @param {Row} item */
  const cells = (item) => shown.map(({ title, kind, cell }) => h("td", { class: kind, "data-label": title }, cell(item)));
  return h(
    "table",
    { class: "table", "aria-label": label },
    h("thead", null, h("tr", null, heads)),
    h(
      "tbody",
      null,
      rows.map((item) => h("tr", { key: key?.(item) }, cells(item))),
    ),
  );
}

/**
 * Preformatted text that scrolls, such as a log.
 * @param {string} label for screen readers @param {...Child} children
 */
export const codeBlock = (label, ...children) =>
  h("pre", { class: "code-block", tabindex: 0, role: "group", "aria-label": label }, children);

/**
 * A part that the user can unfold.
 * @param {Child} summary @param {...Child} children
 */
export const details = (summary, ...children) =>
  h("details", null, h("summary", null, icon("right"), summary), stack(children));
