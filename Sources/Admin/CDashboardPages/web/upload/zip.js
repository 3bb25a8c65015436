// Lists the files of a zip, and makes a zip of some of them without compressing them again.
// The node checks what it gets, so anything unusual is left to it: the whole zip is then sent.

/** @typedef {import("./sources.js").Entry} Entry */
/**
 * @typedef {object} ZipEntry
 * @property {number} start the offset of the local header
 * @property {number} end the offset of whatever follows the entry
 * @property {number} packedSize
 * @property {boolean} isDeflated
 * @property {Blob} directory the central directory
 * @property {number} recordStart the offset of the entry's record in the central directory
 * @property {number} recordEnd
 */

const maxDirectorySize = 64 << 20;
const maxSpanSize = 16 << 20;
const zip64Marker = 0xffffffff;

/** @param {Blob} blob @param {number} start @param {number} [end] */
const view = async (blob, start, end) => new DataView(await blob.slice(start, end).arrayBuffer());

/**
 * Returns the files of a zip. It throws, or returns nothing, for a zip with links, a password, names that aren't
 * UTF-8, another compression than deflate, or more than 4 GB, and for a damaged one.
 * @param {Blob} blob @returns {Promise<Entry[] | undefined>}
 */
export async function listZip(blob) {
  const tail = await view(blob, Math.max(0, blob.size - 22 - 0xffff));
  let last = tail.byteLength - 22;
  while (tail.getUint32(last, true) !== 0x06054b50) last--;
  const [size, offset] = [tail.getUint32(last + 12, true), tail.getUint32(last + 16, true)];
  if (size > maxDirectorySize || offset + size > blob.size) return;
  const directory = blob.slice(offset, offset + size);
  const records = await view(directory, 0);
  const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
  /** @type {(Entry & {zip: ZipEntry})[]} */
  const entries = [];
  for (let at = 0; at < size; ) {
    /** @param {number} field */
    const short = (field) => records.getUint16(at + field, true);
    /** @param {number} field */
    const long = (field) => records.getUint32(at + field, true);
    const path = decoder.decode(new Uint8Array(records.buffer, at + 46, short(28)));
    const isSpecial = ![0, 0o4, 0o10].includes(long(38) >>> 28) || (long(38) & 0x10 && !path.endsWith("/"));
    const isUnusual = short(8) & 1 || ![0, 8].includes(short(10)) || [long(20), long(24), long(42)].includes(zip64Marker);
    const recordEnd = at + 46 + short(28) + short(30) + short(32);
    if (long(0) !== 0x02014b50 || recordEnd > size || isSpecial || isUnusual || /[\\\0]|^$/.test(path)) return;
    const zip = { start: long(42), end: 0, packedSize: long(20), isDeflated: short(10) === 8, directory, recordStart: at, recordEnd };
    entries.push({ path, blob, size: long(24), zip });
    at = recordEnd;
  }
  entries.sort((a, b) => a.zip.start - b.zip.start);
  for (const [index, { zip }] of entries.entries()) {
    zip.end = entries[index + 1]?.zip.start ?? offset;
    if (zip.end - zip.start < 30 + zip.packedSize) return;
  }
  return entries.filter((entry) => !entry.path.endsWith("/"));
}

/**
 * Returns the function that gives the content of each of these entries of one zip, which are in the order of `listZip`.
 * Small ones are read together, because each read of a Blob is a call to another process.
 * @param {Blob} blob @param {ZipEntry[]} entries
 * @returns {(entry: ZipEntry) => Promise<ReadableStream<Uint8Array>>}
 */
export function unzipper(blob, entries) {
  const [first, last] = [entries[0].start, entries[entries.length - 1].end];
  const span = last - first <= maxSpanSize ? view(blob, first, last) : undefined;
  return async ({ start, end, packedSize, isDeflated }) => {
    const header = span ? new DataView((await span).buffer, start - first) : await view(blob, start, start + 30);
    const offset = 30 + header.getUint16(26, true) + header.getUint16(28, true);
    if (start + offset + packedSize > end) throw new RangeError("The entry overlaps the next one.");
    const stream = span
      ? new ReadableStream({
          start(controller) {
            controller.enqueue(new Uint8Array(header.buffer, header.byteOffset + offset, packedSize));
            controller.close();
          },
        })
      : blob.slice(start + offset, start + offset + packedSize).stream();
    return isDeflated ? stream.pipeThrough(new /** @type {any} */ (globalThis).DecompressionStream("deflate-raw")) : stream;
  };
}

/**
 * Returns a zip of up to 65,535 entries of one zip, which are in the order of `listZip`.
 * @param {Entry[]} entries
 */
export async function partOfZip(entries) {
  const parts = entries.flatMap(({ zip }) => zip ?? []);
  const first = Math.min(...parts.map((part) => part.recordStart));
  const directory = await parts[0].directory.slice(first, Math.max(...parts.map((part) => part.recordEnd))).arrayBuffer();
  let [offset, size] = [0, 0];
  const records = parts.map(({ start, end, recordStart, recordEnd }) => {
    const record = new DataView(directory, recordStart - first, recordEnd - recordStart);
    record.setUint32(42, offset, true);
    offset += end - start;
    size += record.byteLength;
    return record;
  });
  const trailer = new DataView(new ArrayBuffer(22));
  trailer.setUint32(0, 0x06054b50, true);
  trailer.setUint16(8, parts.length, true);
  trailer.setUint16(10, parts.length, true);
  trailer.setUint32(12, size, true);
  trailer.setUint32(16, offset, true);
  return new Blob([...parts.map(({ start, end }) => entries[0].blob.slice(start, end)), ...records, trailer]);
}
