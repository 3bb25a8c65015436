// Asks the node what kind of project the dropped files are.
import { api } from "../../api.js";
import { button, h, icon, row } from "../../ui/index.js";
import { rootOf } from "../../upload/sources.js";
import { listZip, unzipper } from "../../upload/zip.js";

/** @typedef {import("../../ui/dom.js").Child} Child */
/** @typedef {import("../../upload/sources.js").Entry} Entry */
/** @typedef {{name: string, kind: "app" | "site", image: string, command?: string, build?: string, folder?: string, port?: number}} Recipe */

/** The files whose text the node needs, and the limits of its request. */
const telling = /^(package\.json|Gemfile|requirements\.txt|Procfile|.*\.csproj|\.nvmrc|(server|app|index|main)\.(m?js|py))$/;
const [maxNames, maxText, maxBytes] = [200, 64_000, 500_000];

/**
 * The files with their paths in the project; undefined for an archive that can't be listed.
 * @param {import("../../upload/sources.js").Source} source @returns {Promise<Entry[] | undefined>}
 */
export async function filesOf({ archive, entries }) {
  const listed = archive ? /\.zip$/i.test(archive.name) && (await listZip(archive).catch(() => undefined)) : entries;
  if (!listed) return;
  const files = listed.map((entry) => ({ ...entry, path: entry.path.replace(/^\.\//, "") })).filter(({ path }) => !path.startsWith("__MACOSX/"));
  const root = rootOf(files);
  return files.map((entry) => ({ ...entry, path: entry.path.slice(root.length) }));
}

/** @param {Entry} entry */
export const contentOf = async ({ blob, zip }) => (zip ? new Response(await unzipper(blob, [zip])(zip)).blob() : blob);

/** @param {Entry} entry */
const textOf = async (entry) => (entry.zip && entry.size > 16 * maxText ? "" : (await contentOf(entry)).slice(0, maxText).text());

/** @param {Entry[]} entries @param {AbortSignal} signal @returns {Promise<{recipe?: Recipe, supported?: boolean}>} */
export async function recognize(entries, signal) {
  const top = new Map(entries.map((entry) => [entry.path.replace(/\/.*/s, "/"), entry]));
  const chosen = [...top].sort(([a], [b]) => Number(telling.test(b)) - Number(telling.test(a))).slice(0, maxNames);
  const files = Object.fromEntries(chosen.map(([name]) => [name, ""]));
  for (const [name, entry] of chosen.filter(([name]) => telling.test(name))) {
    files[name] = await textOf(entry).catch(() => "");
    if (new Blob([JSON.stringify(files)]).size > maxBytes) files[name] = "";
  }
  return api.post("/api/projects/recognize", { files }, { retry: true, timeout: 10_000, signal });
}

/** @param {string} title @param {Child} text @param {() => void} cancel @param {Child} [action] */
export const question = (title, text, cancel, action) => [
  h("span", { class: "tile large accent" }, icon("box")),
  h("p", { class: "state-title" }, title),
  h("p", { class: "quiet", role: "alert" }, text),
  row(action, button("Cancel", { onclick: cancel })),
];
