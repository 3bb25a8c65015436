// The dialog that shows in which files two releases differ. It holds one page of them, however large the site is.
import { api } from "../../api.js";
import { badge, button, dialog, emptyState, field, format, h, load, row } from "../../ui/index.js";
import { releaseName } from "./releases.js";

/** @typedef {import("../../upload/progress.js").Release} Release */
/** @typedef {"added" | "changed" | "removed"} Change */
/** @typedef {Record<Change, number> & {matches: number, files: {path: string, change: Change}[]}} Changes */

const pageSize = 100;
/** @type {Record<Change, import("../../ui/layout.js").Tone>} */
const tones = { added: "good", changed: "warn", removed: "bad" };

/** @param {string | undefined} site @param {Release} release @param {Release} other @param {Release[]} all */
export const showChanges = (site, release, other, all) =>
  dialog({ title: `What changed in ${releaseName(release).toLowerCase()}`, wide: true }, (_close, signal) => {
    const query = { site, since: other.release, text: "", offset: 0, limit: pageSize };
    const list = h("div", { class: "stack" });
    let timer = 0;

    /** @param {Changes} changes @returns {import("../../ui/dom.js").Child} */
    function view(changes) {
      const { matches, files } = changes;
      const kinds = /** @type {Change[]} */ (Object.keys(tones));
      if (kinds.every((kind) => changes[kind] === 0)) return emptyState({ icon: "check", title: "They have the same files" });
      /** @param {number} step */
      const turn = (step) => () => {
        query.offset = Math.max(0, query.offset + step * pageSize);
        return reload();
      };
      const end = query.offset + files.length;
      const items = files.map(({ path, change }) => h("li", null, badge(change, tones[change]), h("code", null, path)));
      return [
        row(kinds.map((kind) => badge(`${format.number(changes[kind])} ${kind}`, changes[kind] ? tones[kind] : "neutral"))),
        matches === 0
          ? emptyState({ icon: "search", title: "No path matches" })
          : h("ul", { class: "plain-list changes", tabindex: 0, "aria-label": "Files", key: `page ${query.offset}` }, items),
        matches > pageSize &&
          row(
            h("p", { class: "grow quiet", role: "status" }, `${format.number(query.offset + 1)} to ${format.number(end)} of ${format.number(matches)}`),
            button("Previous", { small: true, disabled: query.offset === 0, onclick: turn(-1) }),
            button("Next", { small: true, disabled: end >= matches, onclick: turn(1) }),
          ),
      ];
    }

    /** @param {Event} event */
    function oninput(event) {
      const { name, value } = /** @type {HTMLInputElement} */ (event.currentTarget);
      Object.assign(query, { [name]: value, offset: 0 });
      clearTimeout(timer);
      timer = setTimeout(reload, name === "text" ? 300 : 0);
    }

    const reload = load(list, () => api.get(`/api/site/releases/${release.release}/changes`, { query, signal, timeout: 120_000 }), view);
    // After a rollback, several numbers have the same files.
    const choices = new Map([...all, other].filter((item) => item !== release).map((item) => [item.release, releaseName(item)]));
    return [
      h(
        "div",
        { class: "pair" },
        field("Compared with", { name: "since", value: other.release, options: [...choices], oninput }),
        field("Search", { name: "text", type: "search", maxlength: 50, oninput }),
      ),
      list,
    ];
  });
