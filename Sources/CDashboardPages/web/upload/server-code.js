// Finds server code before it's sent, by the rules of ForeignFiles.swift.
import { store, stored } from "../session.js";
import { latest } from "../stream.js";
import { releasesOf } from "./progress.js";
import { isHidden, rootOf } from "./sources.js";

const serverFile = /\.(php[34578]?|phtml|aspx?|as[hma]x|cshtml|jspx?|cf[mc]|f?cgi|wsgi|shtml)(~|\.(bak|old|orig|save|inc|dist))*$/i;
const serverPath = /^(_worker\.js|cgi-bin\/|netlify\/(edge-)?functions\/)/i;
const script = /\.([mc]?js|m?ts|py|go|rb)$/i;

/** The user has to decide about these files. */
export class ServerCodeError extends Error {
  /** @param {string[]} paths @param {boolean} isAll whether the upload has no other files */
  constructor(paths, isAll) {
    super("Your files contain server code. Nothing was published.");
    this.paths = paths;
    this.isAll = isAll;
  }
}

/**
 * Returns the entries to leave out, and a function to call with the published release. Throws if the user must decide.
 * No route lists the hashes of a release, so the browser stores those of the server code that it has published.
 * @param {import("./sources.js").Entry[]} entries @param {string[]} hashes @param {import("./transfer.js").Target} target
 */
export function checkServerCode(entries, hashes, { site, addTo, startPage, serverCode }) {
  const key = `server code ${site ?? ""}`;
  const [release, ...accepted] = stored(key) ?? [];
  const live = new Set(releasesOf(latest("status"), { site }).some((item) => item.current && item.release === release) ? accepted : []);
  const root = rootOf(entries);
  const folder = root + (startPage ?? "").replace(/[^/]*$/, "");
  const scriptPath = entries.some(({ path }) => path === `${folder}vercel.json`) ? /^(functions\/|api\/|middleware\.)/i : /^functions\//i;
  /** @param {string} path */
  const isCode = (path) => serverFile.test(path) || serverPath.test(path) || (script.test(path) && scriptPath.test(path));
  const code = entries.flatMap((entry, index) => {
    const path = entry.path.slice(root.length);
    return isCode(entry.path.startsWith(folder) ? entry.path.slice(folder.length) : path) && !path.split("/").some(isHidden) ? { entry, path, id: `${hashes[index]} ${path}` } : [];
  });
  const omitted = serverCode === "publish" ? [] : code.filter(({ id }) => !live.has(id));
  if (omitted.length > 0 && !serverCode) throw new ServerCodeError(omitted.map(({ path }) => path), omitted.length === entries.length);
  const ids = new Set([...(addTo ? live : []), ...code.map(({ id }) => id).filter((id) => serverCode === "publish" || live.has(id))]);
  /** @param {string} published */
  const remember = (published) => ids.size > 0 && store(key, [published, ...ids]);
  return { omitted: new Set(omitted.map(({ entry }) => entry)), remember };
}
