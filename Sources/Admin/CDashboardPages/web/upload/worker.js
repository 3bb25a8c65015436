// The worker that hashes files. It gets a batch of them, and posts {read} while it works, then {hashes} or {failed}.
import { SHA256 } from "./sha256.js";
import { unzipper } from "./zip.js";

/** Opening a file takes longer than hashing a small one. */
const concurrency = 8;
/** A stream for each small file would take twice as long. */
const maxUnstreamedSize = 1 << 20;

/** @param {import("./sources.js").Entry} entry @param {ReturnType<typeof unzipper>} [unzip] */
async function hash({ blob, zip }, unzip) {
  const hasher = new SHA256();
  if (!zip && blob.size <= maxUnstreamedSize) {
    hasher.update(new Uint8Array(await blob.arrayBuffer()));
    return hasher.finish();
  }
  const reader = (zip && unzip ? await unzip(zip) : blob.stream()).getReader();
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    hasher.update(part.value);
    if (hasher.length > maxUnstreamedSize) postMessage({ read: part.value.length });
  }
  return hasher.finish();
}

addEventListener("message", async (/** @type {MessageEvent<import("./sources.js").Entry[]>} */ { data: entries }) => {
  /** @type {string[]} */
  const hashes = [];
  const unzip = entries[0].zip && unzipper(entries[0].blob, entries.flatMap(({ zip }) => zip ?? []));
  const queue = entries.entries();
  async function work() {
    for (const [index, entry] of queue) {
      hashes[index] = await hash(entry, unzip).catch(() => Promise.reject(entry.path));
    }
  }
  try {
    await Promise.all(Array.from({ length: concurrency }, work));
    postMessage({ hashes });
  } catch (path) {
    postMessage({ failed: path });
  }
});
