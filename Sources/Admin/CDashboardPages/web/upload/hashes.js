// Hashes files in a worker, so that the page stays responsive.

const batchSize = 256;
const workerURL = "upload/worker.js";
/** The only Trusted Types policy that the CSP allows. It returns one URL, whatever it's given. */
const policy = /** @type {any} */ (globalThis).trustedTypes?.createPolicy("worker", { createScriptURL: () => workerURL });

/** A file that the browser can't read or unpack. */
export class UnreadableError extends Error {}

/**
 * Returns the SHA-256 of each entry's content.
 * @param {import("./sources.js").Entry[]} entries @param {(fraction: number) => void} onprogress @param {AbortSignal} signal
 */
export async function hashAll(entries, onprogress, signal) {
  const worker = new Worker(policy?.createScriptURL("") ?? workerURL, { type: "module" });
  // Each file counts as some bytes more, for the time that it takes to open it.
  /** @param {import("./sources.js").Entry[]} list */
  const cost = (list) => list.reduce((sum, entry) => sum + entry.size + 50_000, 0);
  const total = cost(entries);
  /** @type {string[]} */
  const hashes = [];
  try {
    for (let done = 0; hashes.length < entries.length; ) {
      const batch = entries.slice(hashes.length, hashes.length + batchSize);
      let read = done;
      const result = await new Promise((resolve, reject) => {
        worker.onerror = () => reject(new Error("The connection broke while this page was loading. Try again."));
        worker.onmessage = ({ data }) => {
          read += data.read ?? 0;
          if (signal.aborted) reject(new DOMException("Aborted", "AbortError"));
          else if (data.hashes) resolve(data.hashes);
          else if (data.read) onprogress(read / total);
          else reject(new UnreadableError(`Your browser can't read ${data.failed}. Nothing was published. Choose the files again.`));
        };
        worker.postMessage(batch);
      });
      hashes.push(...result);
      done += cost(batch);
      onprogress(done / total);
    }
  } finally {
    worker.terminate();
  }
  return hashes;
}
