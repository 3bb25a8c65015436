// Shows the daemon's problems with settings in a form. They are written for bramble.toml, so keys become labels.
import { advice } from "../../advice.js";
import { APIError } from "../../api.js";
import { format, h, unfold } from "../../ui/index.js";

/** @param {Element} form @param {string} section @param {string} key */
function labelIn(form, section, key) {
  /** @type {HTMLInputElement | null} */
  const input = form.querySelector(`[name="${key}"], [name="${CSS.escape(section)}.${key}"]`);
  return input && `“${input.labels?.[0].textContent}”`;
}

/**
 * Replaces keys and TOML syntax. Many keys are also ordinary words, so only their context tells.
 * @param {Element} form @param {string} section @param {string} message
 */
function relabel(form, section, message) {
  const relabelled = message
    .replace(/(,| and)? in quotes| Set that under \[\w+\]\.| under \[\w+\]/g, "")
    .replace(/`[^`]*`|"[^"]*"|\b(\w+) = \[?("[^"]*")\]?|\b[a-z]+_\w+|(?<=\b(?:with|without|so is|is in|as|use|needs|Leave|and) |, )[a-z]+(?=[.,:](?: |$)|$| out| and)/g, (text, key, value) => {
      const found = /^\w/.test(text) && labelIn(form, section, key ?? text);
      return found ? (key ? `${value} for ${found}` : found) : text;
    })
    .replace(/^(?=(is|must|can|has|needs|does|belongs|would|uses|gets)(n?'t)? )/, "This ");
  return format.sentence(relabelled).replaceAll("?”.", "?”");
}

/**
 * Rewrites a warning that starts with the path of one of the form's settings.
 * @param {Element} form @param {string} note
 */
export function relabelNote(form, note) {
  const [, section, key, message] = /^(?:warning: )?\[*(\w+)\S*[ .](\w+)(?: = .*?)?: (.*)$/is.exec(note) ?? [];
  const label = key && labelIn(form, section, key);
  return label ? `${label}: ${relabel(form, section, message)}` : note;
}

/**
 * Shows the problems of an API error at their controls, and focuses the first. Throws what belongs to no control.
 * Without an error, it clears the old problems.
 * @param {Element} form @param {unknown} [error] @param {(path: string) => string} [nameOf] the control's name for a setting's path
 */
export function showProblems(form, error, nameOf = (path) => path) {
  /** @type {{path?: string, message: string}[]} */
  let rest = (error instanceof APIError && error.body?.error?.fields) || [];
  const count = rest.length;
  for (const input of form.querySelectorAll(".setting [name]")) {
    const own = rest.filter(({ path = "" }) => nameOf(path.replace(/\[\d+\]$/, "")) === input.getAttribute("name"));
    const texts = own.map(({ path = "", message }) => [advice(relabel(form, path.split(".")[0], message)), " "]);
    input.closest(".setting")?.querySelector(".problem")?.replaceChildren(...h("p", null, texts).childNodes);
    input.setAttribute("aria-invalid", String(own.length > 0));
    if (own.length > 0) unfold(input);
    if (own.length > 0 && rest.length === count && input instanceof HTMLElement) input.focus();
    rest = rest.filter((problem) => !own.includes(problem));
  }
  if (error && (count === 0 || rest.length > 0)) throw error;
}
