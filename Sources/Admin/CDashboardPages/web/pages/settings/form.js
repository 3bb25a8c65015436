// A form for settings of the table. All its edits are saved as one change.
import { advice } from "../../advice.js";
import { APIError } from "../../api.js";
import { badge, button, details, form, format, h } from "../../ui/index.js";
import { control, toText, toValue } from "./control.js";
import { showProblems } from "./problems.js";
import { withQuestion } from "./questions.js";
import { saveSettings } from "./save.js";
import { refreshSettings, settingsView } from "./store.js";

/** @typedef {import("./store.js").Setting} Setting */
/** @typedef {import("./store.js").Settings} Settings */
/** @typedef {import("../../ui/dom.js").Child} Child */
/** @typedef {(settings: Setting[], more?: Setting[]) => Child} Controls the rest of `more` is folded */

/**
 * The settings that `paths` name, in that order. A path may be a whole section: "dns.*".
 * @param {Settings} table @param {string[]} paths
 */
export const select = (table, paths) =>
  paths.flatMap((path) => table.settings.filter((setting) => (path.endsWith("*") ? setting.path.startsWith(path.slice(0, -1)) : setting.path === path)));

/**
 * Creates the form. What the user has typed stays when the settings or the layout change.
 * @param {object} options
 * @param {AbortSignal} options.signal
 * @param {(table: Settings, controls: Controls, textOf: (path: string) => string) => Child} options.layout
 * @param {string} [options.submit]
 * @param {boolean} [options.isLong] the keys are shown; the buttons appear with the first edit, and stay on the screen
 * @param {(report: import("./differences.js").ChangeReport) => unknown} [options.onsaved]
 */
export function settingsEditor({ signal, layout, submit = "Save", isLong, onsaved }) {
  /** @type {Map<string, {setting: Setting, text: string}>} */
  const edits = new Map();
  /**
   * The settings' revision when the user began to edit. The daemon refuses to overwrite anything newer.
   * @type {number | undefined}
   */
  let revision;
  /**
   * For each setting, a number that replaces its control when it changes.
   * @type {Record<string, number>}
   */
  const resets = {};

  /** @param {string} path */
  function replaceControl(path) {
    resets[path] = (resets[path] ?? 0) + 1;
  }

  function discard() {
    for (const path of edits.keys()) replaceControl(path);
    edits.clear();
    view.render();
  }

  /** @param {unknown} _values @param {HTMLFormElement} element */
  async function onsubmit(_values, element) {
    showProblems(element);
    try {
      const changes = [...edits].map(([path, { setting, text }]) => ({ path, value: toValue(setting, text) }));
      const report = await saveSettings({ edits: changes, revision }, undefined, element);
      if (!report) return;
      discard();
      await onsaved?.(report);
    } catch (error) {
      if (error instanceof APIError && error.code === "conflict") {
        revision = undefined;
        refreshSettings();
      }
      showProblems(element, error);
    }
  }

  /** @param {Settings} table @param {Setting} setting */
  function settingControl(table, setting) {
    const { path } = setting;
    const [saved, standard] = [toText(setting, setting.value), toText(setting, setting.default)];
    const text = edits.get(path)?.text ?? saved;
    /** @param {string} next */
    function ontext(next) {
      if (edits.size === 0) revision = table.revision;
      if (next === saved) edits.delete(path);
      else edits.set(path, { setting, text: next });
      view.render();
    }
    function reset() {
      replaceControl(path);
      ontext(standard);
      /** @type {HTMLElement | null} */ (view.element.querySelector(`[name="${path}"]`))?.focus();
    }
    const marks = [
      isLong && h("code", null, path),
      setting.per_node && badge(`In bramble.toml on ${table.node}`),
      setting.needs_restart && badge("Needs a restart"),
      setting.can_lock_out && badge("Asks you to keep it", "neutral", "clock"),
      setting.not_in_force && [badge("Not in force", "bad"), h("span", null, advice(setting.not_in_force))],
      !setting.per_node && text !== standard && h("button", { type: "button", class: "link", "aria-label": `Reset ${path}`, onclick: reset }, "Reset"),
    ];
    return control(setting, { name: path, text, key: `${path} ${resets[path]} ${saved}`, edited: edits.has(path), disabled: setting.per_node, marks, ontext });
  }

  const view = settingsView(signal, (table) => {
    /** @param {string} path */
    const textOf = (path) => edits.get(path)?.text ?? select(table, [path]).map((setting) => toText(setting, setting.value)).join();
    /** @param {Setting} setting */
    function labelled(setting) {
      const [section] = setting.path.split(".");
      return withQuestion(setting, section, textOf(`${section}.provider`));
    }
    /** @param {Setting[]} settings */
    const list = (settings) => h("div", { class: "setting-list" }, settings.map((setting) => settingControl(table, labelled(setting))));
    /** @type {Controls} */
    const controls = (settings, more = []) => [list(settings), more.length > 0 && details("More", list(more.filter((setting) => !settings.includes(setting))))];
    const actions = edits.size > 0 && [button("Discard", { onclick: discard }), h("span", { class: "quiet" }, `${format.count(edits.size, "setting")} changed`)];
    const element = form({ submit, onsubmit, actions }, layout(table, controls, textOf));
    if (isLong) {
      element.lastElementChild?.classList.add("save-bar");
      element.lastElementChild?.toggleAttribute("hidden", edits.size === 0);
    }
    return element;
  });
  return view;
}
