// Publishes a source. For a site, the node gets the list of files, then those that it lacks, then the list again.
import { APIError } from "../api.js";
import { hashAll, UnreadableError } from "./hashes.js";
import { post, withRetries } from "./send.js";
import { rootOf, withoutPackages } from "./sources.js";
import { tar } from "./tar.js";
import { listZip, partOfZip } from "./zip.js";

/** @typedef {import("./sources.js").Entry} Entry */
/** @typedef {import("./sources.js").Source} Source */
/**
 * With `addTo`, the files go into that folder of the live site. With `ask`, the node refuses what looks like a part of it.
 * With `isNewApp`, nothing is published: a feature proposes an app for the files.
 * @typedef {{site?: string, app?: string, isNewApp?: boolean, draft?: boolean, force?: boolean, ask?: boolean, addTo?: string, startPage?: string, skipsOffer?: boolean, skipsProposal?: boolean, checksPasswords?: boolean, serverCode?: "ask" | "omit" | "publish"}} Target
 */
/**
 * @typedef {object} Progress
 * @property {"read" | "send" | "copy"} step
 * @property {number} fraction
 * @property {{files?: number, bytes: number}} [missing] what has to be sent
 * @property {boolean} [isRetrying]
 */
/** @typedef {{outcome: {release: string, number?: number, nodes?: number, draft?: string, unchanged?: boolean, note?: string, missing?: string[]}} & Record<string, any>} Report */

/** A request has at most this many files, and ends with the file that reaches this size. */
const batchFiles = 1000;
const batchBytes = 32 << 20;
/** Each round sends all that is missing, so only a takeover or the node's cleanup needs another. */
const maxRounds = 8;

/** @param {Entry[]} entries */
const sizeOf = (entries) => entries.reduce((sum, entry) => sum + (entry.zip?.packedSize ?? entry.size), 0);

/** @param {Entry[]} entries */
function* batches(entries) {
  for (let start = 0, end = 0; start < entries.length; start = end) {
    for (let size = 0; end < entries.length && end - start < batchFiles && size < batchBytes; ) size += sizeOf([entries[end++]]);
    yield entries.slice(start, end);
  }
}

/**
 * A path as sha256sum prints it.
 * @param {Entry} entry
 */
const listed = ({ path }) => path.replaceAll("\\", "\\\\").replaceAll("\n", "\\n").replaceAll("\r", "\\r");

/**
 * Browsers don't tell which files are executable. Scripts and Linux programs are.
 * @param {Entry} entry
 */
export async function withMode({ path, blob }) {
  const start = await blob.slice(0, 4).text();
  return { path, blob, isExecutable: start.startsWith("#!") || start === "\x7fELF" };
}

/**
 * Publishes a site or an app's program, and resolves when the nodes have it.
 * @param {Source} source @param {Target} target @param {(progress: Progress) => void} onprogress @param {AbortSignal} signal
 * @returns {Promise<Report>}
 */
export async function publish(source, target, onprogress, signal) {
  const { site, app, draft, force, ask, addTo, startPage } = target;
  const query = { site, draft, force, ask, name: ask && source.folder, folder: addTo, start_page: startPage, server_code: target.serverCode, check_passwords: target.checksPasswords };
  const base = addTo ? "/api/site/add" : "/api/site";
  const onretry = () => onprogress({ step: "send", fraction: 0, isRetrying: true });

  /** @param {string} path @param {Blob} archive */
  async function sendWhole(path, archive) {
    /** @param {number} fraction */
    const report = (fraction) => onprogress({ step: fraction < 1 ? "send" : "copy", fraction, missing: { bytes: archive.size } });
    return JSON.parse(await withRetries(() => post(path, query, archive, signal, report), onretry, signal));
  }

  /** @param {Entry[]} entries */
  async function sendFiles(entries) {
    const missing = { files: entries.length, bytes: sizeOf(entries) };
    let sent = 0;
    for (const batch of batches(entries)) {
      const size = sizeOf(batch) + 512 * batch.length;
      /** @param {number} part */
      const report = (part) => onprogress({ step: "send", fraction: (sent + part * size) / (missing.bytes + 512 * missing.files), missing });
      // The node stores files by their content, so their names don't matter here.
      const archive = batch[0].zip ? await partOfZip(batch) : tar(batch.map(({ blob }, index) => ({ path: `${index}`, blob })));
      await post("/api/site/files", { site }, archive, signal, report);
      sent += size;
    }
  }

  /** @param {Entry[]} all */
  async function sendMissing(all) {
    const entries = (startPage ? startPage.includes("/") : ask && !force) ? withoutPackages(all) : all;
    const hashes = await hashAll(entries, (fraction) => onprogress({ step: "read", fraction }), signal);
    const list = new Blob([entries.map((entry, index) => `\\${hashes[index]}  ${listed(entry)}\n`).join("")]);
    let rounds = 0;
    /** @param {() => void} succeeded */
    async function attempt(succeeded) {
      while (rounds < maxRounds) {
        onprogress({ step: "send", fraction: rounds > 0 ? 1 : 0 });
        // This also keeps the files that the node has from being cleaned up.
        const paths = new Set((await post("/api/site/missing", { site }, list, signal)).split("\n"));
        const seen = new Set();
        const missing = entries.filter((entry, index) => paths.has(listed(entry)) && !seen.has(hashes[index]) && seen.add(hashes[index]));
        if (missing.length === 0) {
          onprogress({ step: "copy", fraction: 0 });
          try {
            return JSON.parse(await post(`${base}/list`, query, list, signal));
          } catch (error) {
            if (!(error instanceof APIError && error.code === "files_missing")) throw error;
          }
        } else await sendFiles(missing);
        rounds++;
        succeeded();
      }
      throw new Error("The files keep changing while they are sent. Nothing was published. Choose them again.");
    }
    const report = await withRetries(attempt, onretry, signal);
    const netlify = `${rootOf(entries)}netlify.toml`;
    return { ...report, hasNetlifyFile: (addTo ?? "/") === "/" && entries.some(({ path }) => path === netlify) };
  }

  const { archive, entries = [] } = source;
  if (!archive && entries.length === 0) throw new Error(`There are no files in ${source.name}. Nothing was published.`);
  if (app) {
    const files = [];
    for (const batch of batches(entries)) files.push(...(await Promise.all(batch.map(withMode))));
    return sendWhole(`/api/apps/${encodeURIComponent(app)}/program`, archive ?? tar(files));
  }
  if (!archive) return sendMissing(entries);
  const zipped = /\.zip$/i.test(archive.name) && (await listZip(archive).catch(() => undefined));
  try {
    if (zipped && zipped.length > 0) return await sendMissing(zipped);
  } catch (error) {
    // The browser may be too old to unpack it. If it's damaged, the node says how.
    if (!(error instanceof UnreadableError)) throw error;
  }
  return sendWhole(`${base}/archive`, archive);
}
