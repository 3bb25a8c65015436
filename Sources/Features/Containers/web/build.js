// Proposes to build the dropped sources of a site, and has a node do that.
import { request } from "../../api.js";
import { button, h, isAbort } from "../../ui/index.js";
import { tar } from "../../upload/tar.js";
import { withMode } from "../../upload/transfer.js";
import { contentOf, filesOf, question, recognize } from "./project.js";

/** @typedef {import("../../upload/sources.js").Entry} Entry */

/** No recipe for a site matches without one of these. */
const markers = ["package.json", "Gemfile", "_config.yml", "go.mod"];
/** The build makes these again, for the Pi's processor. */
const isGenerated = /^(\.git|node_modules|vendor\/bundle|\.jekyll-cache)\//;
const maxLogLength = 4000;
const lostMessage = "The build was stopped. The Pi may have lost its power, or lack the memory for it.";

/** @param {string} log */
const linesOf = (log) => log.replace(/\p{Cc}\[[\d;]*[A-Za-z]/gu, "").split(/[\r\n]+/).filter((line) => line.trim());

/**
 * Reads the log, and returns the archive behind it.
 * @param {Response} response @param {(line: string) => void} onlog
 */
async function receive(response, onlog) {
  const [reader, decoder] = [/** @type {ReadableStream<Uint8Array>} */ (response.body).getReader(), new TextDecoder()];
  const next = () => reader.read().catch((error) => Promise.reject(isAbort(error) ? error : new Error(`${lostMessage} Nothing was published.`)));
  /** @type {Blob[]} */
  const parts = [];
  let log = "";
  for (let { value } = await next(); value; { value } = await next()) {
    const end = parts.length > 0 ? -1 : value.indexOf(0);
    if (parts.length > 0 || end >= 0) parts.push(new Blob([value.slice(end + 1)]));
    else {
      log = (log + decoder.decode(value, { stream: true })).replace(/\n+/g, "\n").slice(-maxLogLength);
      onlog(linesOf(log).pop() ?? "");
    }
  }
  if (parts.length > 0) return parts;
  const lines = linesOf(log);
  const reason = /bramble: (.*)/.exec(lines[lines.length - 1] ?? "")?.[1];
  const shown = (reason ? lines.slice(0, -1) : lines).filter((line) => !/^(Downloading .*: .* of |Getting .* ready$|Looking for )/.test(line));
  throw Object.assign(new Error(`${reason ?? lostMessage} Nothing was published.`), { log: shown.slice(-12).join("\n") });
}

/**
 * The files and the recipe of a site that the node can build; undefined for anything else.
 * @param {import("../../upload/sources.js").Source} source @param {AbortSignal} signal
 */
async function findProject(source, signal) {
  const visible = (await filesOf(source)) ?? [];
  if (!visible.some(({ path }) => markers.includes(path))) return;
  const { recipe, supported } = await recognize(visible, signal);
  // The node offers a built site that is in there.
  if (!supported || recipe?.kind !== "site" || visible.some(({ path }) => path === `${recipe.folder}/index.html`)) return;
  const files = ((await filesOf((await source.withHidden?.()) ?? source)) ?? []).filter(({ path }) => !isGenerated.test(path));
  // .nvmrc may name another version.
  return { ...recipe, ...(await recognize(files, signal)).recipe, files };
}

/** @type {import("../../extensions.js").ProgramDrops["proposeBuild"]} */
export async function proposeBuild(source, site, signal) {
  // The upload says what is wrong, if anything is.
  const project = await findProject(source, signal).catch((error) => (isAbort(error) ? Promise.reject(error) : undefined));
  if (!project) return;
  const { files, name, image, build = "", folder = "" } = project;

  /** @type {import("../../upload.js").Reader} */
  async function read(signal, onlog) {
    onlog("Sending your files");
    const members = [];
    for (const entry of files) members.push(await withMode({ ...entry, blob: await contentOf(entry) }));
    const response = await request("POST", "/api/projects/build", tar(members), { query: { site, image, build, folder }, timeout: 0, signal });
    return { name: folder, folder, archive: new File(await receive(response, onlog), `${folder}.tar`) };
  }

  const text = ["These are its sources. A Pi can run ", h("code", null, build), " in the image ", h("code", null, image), ", and publish the folder ", h("code", null, folder), "."];
  return ({ publishSite, cancel }) =>
    question(`This looks like ${name}`, text, cancel, [
      button("Build and publish it", { kind: "primary", onclick: () => publishSite(read) }),
      button("Don't build it", { onclick: () => publishSite(() => source) }),
    ]);
}
