// The settings as TOML text.
import { APIError } from "../../api.js";
import { button, card, field, form, h, load, update } from "../../ui/index.js";
import { mask } from "./control.js";
import { loadSettings, saveSettings } from "./save.js";

/** @param {HTMLFormElement} element @param {number} line */
function selectLine(element, line) {
  const area = element.querySelector("textarea");
  if (!area) return;
  const lines = area.value.split("\n");
  const end = lines.slice(0, line).join("\n").length;
  area.focus();
  area.setSelectionRange(end - (lines[line - 1]?.length ?? 0), end);
}

/** @param {import("../../router.js").Page} page */
export function show({ root, signal }) {
  const content = h("div");
  let loads = 0;
  load(content, () => loadSettings(signal), (loaded, reload) => {
    /** @type {number | undefined} */
    let revision = loaded.revision;
    /** @param {import("../../ui/form.js").Values} values @param {HTMLFormElement} element */
    async function onsubmit({ toml }, element) {
      try {
        const change = { toml, original: loaded.toml, revision };
        if (await saveSettings(change, { title: "Save these changes?", submit: "Save" })) await reload();
      } catch (error) {
        if (error instanceof APIError && error.code === "conflict") revision = undefined;
        const line = error instanceof APIError && error.body?.error.fields?.[0]?.line;
        if (line) selectLine(element, line);
        throw error;
      }
    }
    const hint = `A line that you remove goes back to its default. "${mask}" keeps a secret as it is. Changes that others make meanwhile are kept.`;
    return form(
      { submit: "Review changes", key: String(++loads), onsubmit, actions: button("Discard", { onclick: reload }) },
      field("The settings of all nodes", { name: "toml", rows: 22, wrap: "off", value: loaded.toml, placeholder: "[https]\nredirect = true", hint }),
    );
  });
  update(root, card({ title: "TOML", icon: "terminal", text: "Everything that isn't at its default. Nothing changes before you have seen the differences." }, content));
}
