// Predicts under which name the node stores what a person typed (`Pasted.swift`). The node decides what is valid.

/** @type {Record<string, string>} */
const spellings = { ä: "ae", æ: "ae", ö: "oe", œ: "oe", ü: "ue", ß: "ss", ø: "o", ł: "l", ı: "i", "'": "", "’": "" };

/** @param {string} text */
const lowered = (text) => text.replace(/\p{Cf}/gu, "").trim().toLowerCase().normalize();

/**
 * Returns "my-blog" for "My Blog".
 * @param {string} text
 */
export function slug(text) {
  const name = lowered(text);
  if (/^[a-z0-9-]*$/.test(name)) return name;
  const plain = name.replace(/./g, (letter) => spellings[letter] ?? letter).normalize("NFD").replace(/\p{M}/gu, "");
  return plain.split(/[\s–_.,&!()-]+/).filter(Boolean).join("-");
}

/**
 * Returns "blog.example.org" for "https://Blog.example.org/". Text with a path stays as it is.
 * @param {string} text
 */
export function hostOf(text) {
  const name = lowered(text);
  const host = name.match(/^(?:https?:\/\/)?([\p{L}\p{M}0-9.-]+?)\.?(?::\d+)?\/*(?:[?#].*)?$/u)?.[1];
  try {
    return host ? new URL(`http://${host}`).hostname : name;
  } catch {
    return name;
  }
}

/**
 * Returns "/family" for "family" and "example.org/family/index.html". What may be a host or a file stays as it is.
 * @param {string} typed
 */
export function pathOf(typed) {
  const text = typed.replace(/^[\s\p{Cf}]+/u, "").trim();
  const path = text.match(/^(?:https?:\/\/[^/?#]+|(?:[^\s/]+\.\p{L}{2,}|(?:\d+\.){3}\d+|[^\s/]+:\d+)(?=\/))([^?#]*)/iu)?.[1];
  if (path === undefined) return /^($|\/|[^/]*\.(?!html?$)[^/]*$)/.test(text) ? text : `/${text}`;
  try {
    return decodeURIComponent(path).replace(/\/index\.html$/, "") || "/";
  } catch {
    return path;
  }
}
