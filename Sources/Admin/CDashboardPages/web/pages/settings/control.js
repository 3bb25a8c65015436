// The form control for one setting, and the conversion between its text and the setting's value.
import { advice } from "../../advice.js";
import { field, format, h } from "../../ui/index.js";

/** @typedef {import("./store.js").Field} Field */
/** @typedef {import("../../ui/dom.js").Child} Child */

/** What the API has in place of a secret. Sending it back keeps the secret. */
export const mask = "<secret>";

/**
 * The labels of choices.
 * @type {Record<string, string>}
 */
const choiceLabels = {
  off: "Off",
  nearest: "The one that got the request",
  "round-robin": "Each in turn",
  none: "None",
  local: "Each Pi has its own",
  follow: "It follows the app",
  postgres: "PostgreSQL",
  sticky: "The same one for each visitor",
};

/** @param {string} key */
export const labelOf = (key) =>
  format.sentence(key.replaceAll("_", " ").replace(/\b(https?|m?dns|url|id|ttl|mac|eab|hmac|stun)\b/g, (word) => word.toUpperCase())).slice(0, -1).replace("MDNS", "mDNS");

/** @param {string} text @returns {string[]} */
export const lines = (text) => text.split("\n").map((line) => line.trim()).filter(Boolean);

/** @param {string} text */
function parseOrKeep(text) {
  try {
    return /^["[]/.test(text) ? JSON.parse(text) : text;
  } catch {
    return text;
  }
}

/**
 * Shows the table's Markdown. Examples lose their TOML syntax, because the forms don't need it.
 * @param {string} markdown @returns {Child}
 */
export const helpText = (markdown) =>
  format
    .sentence(markdown.replace(/\[([^[\]]+)\]\([^)]+\)/g, "$1").replace(/: (?=`["[][^`]*`$)/, ", such as "))
    .split("`")
    .map((part, index) => {
      if (index % 2 === 0) return part;
      if (part.startsWith("bramble ")) return advice(`\`${part}\``);
      return h("code", null, [parseOrKeep(part.replace(/^{ (.*) }$/, "$1"))].flat().join(", ") || "empty");
    });

/** @param {Field} schema @param {any} value @returns {string} */
export function toText(schema, value) {
  if (schema.type === "boolean") return String(value === true);
  if (schema.type !== "table") return [value ?? []].flat().join("\n");
  return Object.entries(value ?? {})
    .map(([name, text]) => `${name} = ${/^[\s"]|\n|\s$/.test(text) ? JSON.stringify(text) : text}`)
    .join("\n");
}

/**
 * The value for a control's text; undefined for the default. The daemon validates it.
 * @param {Field} schema @param {string} text
 */
export function toValue(schema, text) {
  const { type } = schema;
  if (text === toText(schema, schema.default)) return undefined;
  if (type === "boolean") return text === "true";
  if (type === "list") return lines(text);
  if (type === "table") {
    const pairs = lines(text).map((line) => /^([^=]*?)\s*(?:=\s*(.*))?$/.exec(line) ?? []);
    return Object.fromEntries(pairs.map(([, name, value = ""]) => [name, value.startsWith('"') ? parseOrKeep(value) : value]));
  }
  const trimmed = text.trim();
  if (trimmed === "") return undefined;
  if (type === "string_or_list") return /^[a-z]+$/.test(trimmed) ? trimmed : lines(text);
  return type === "integer" && /^-?\d{1,15}$/.test(trimmed) ? Number(trimmed) : trimmed;
}

/** @param {Field} schema @param {string} text @returns {import("../../ui/dom.js").Props} */
function controlProps(schema, text) {
  const { type, choices } = schema;
  if (type === "boolean") return { type: "checkbox", checked: text === "true" };
  if (choices) return { value: text, options: (choices.includes(text) ? choices : [text, ...choices]).map((choice) => [choice, schema.choiceLabels?.[choice] ?? choiceLabels[choice] ?? choice]) };
  const placeholder = (schema.placeholder ?? schema.default_text?.replaceAll("`", "") ?? toText(schema, schema.default)) || null;
  if (type === "table") return { value: text, rows: Math.min(6, lines(text).length + 1), placeholder: "name = value" };
  if (type.endsWith("list")) return { value: text, rows: Math.min(6, Math.max(2, lines(text).length)), placeholder };
  if (!schema.secret) return { value: text, placeholder, inputmode: type === "integer" && "numeric" };
  // Typing replaces the mask, and deleting it removes the secret.
  const onfocus = (/** @type {any} */ event) => event.currentTarget.value === mask && event.currentTarget.select();
  // A URL is often typed by hand, so it's shown until it is saved.
  if (schema.key === "url" || schema.isURL) return { value: text, placeholder: schema.placeholder, inputmode: "url", onfocus };
  return { value: text, type: "password", autocomplete: "new-password", onfocus };
}

/** Returns "60min" for "3600s". Settings have no unit for hours. */
const inLargestUnit = (limit = "") => limit.replace(/^([1-9]\d*)s$/, (text, seconds) => (seconds % 60 ? text : `${seconds / 60}min`));

/**
 * A labelled control with its help, and a place for its error.
 * @param {Field} schema
 * @param {{name: string, text: string, key?: string, edited?: boolean, disabled?: boolean, marks?: Child, ontext?: (text: string) => void}} options
 */
export function control(schema, { name, text, key = name, edited, disabled, marks, ontext }) {
  const { type, min, max } = schema;
  const hint = [
    helpText(schema.help),
    min && max !== "65535" && !/\d to \d/.test(schema.help) && ` From ${inLargestUnit(min)} to ${inLargestUnit(max)}.`,
    !disabled && (type === "table" || type.endsWith("list")) && " One on each line.",
  ];
  /** @param {any} event */
  const oninput = ({ currentTarget }) => ontext?.(type === "boolean" ? String(currentTarget.checked) : currentTarget.value);
  return h(
    "div",
    { class: ["setting", edited && "edited"], key },
    field(schema.label ?? labelOf(schema.key), { name, hint, disabled, required: schema.required, oninput, ...controlProps(schema, text) }),
    h("p", { class: "problem", role: "alert", "data-unmanaged": true }),
    marks && h("div", { class: "row marks" }, marks),
  );
}
