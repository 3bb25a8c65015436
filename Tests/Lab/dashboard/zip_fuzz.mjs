// zip_fuzz.mjs MODULE SEED ROUNDS ZIP...: gives damaged copies of zips to the pages' zip reader, and checks what it returns.
// Prints the files of the undamaged zips, and how many copies were accepted and refused.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { inflateRawSync } from "node:zlib";

const [module, seed, rounds, ...paths] = process.argv.slice(2);
const { listZip, partOfZip, unzipper } = await import(`data:text/javascript;base64,${readFileSync(module, "base64")}`);
// Inflating is the browser's work, so entries stay packed here.
globalThis.DecompressionStream = class extends TransformStream {
  constructor(_format) {
    super();
  }
};

let state = Number(seed);
/** Xorshift32. */
function below(limit) {
  state ^= state << 13;
  state ^= state >>> 17;
  state ^= state << 5;
  return (state >>> 0) % limit;
}

function damaged(original) {
  let bytes = Buffer.from(original);
  for (let count = 1 + below(3); count > 0 && bytes.length >= 4; count--) {
    const at = below(bytes.length - 3);
    const kind = below(10);
    if (kind < 4) bytes[at] += below(9) - 4;
    else if (kind < 7) bytes[at] = below(256);
    else if (kind < 9) bytes.writeUInt32LE([0, 0xffff, 0xffffffff, bytes.length, 0x02014b50, 0x06054b50][below(6)], at);
    else bytes = Buffer.concat([bytes.subarray(0, at), bytes.subarray(below(bytes.length))]);
  }
  return bytes;
}

/** The packed bytes of each entry, or null for one that the reader refuses. */
function contents(entries) {
  const unzip = unzipper(entries[0].blob, entries.map(({ zip }) => zip));
  const read = async ({ zip }) => Buffer.from(await new Response(await unzip(zip)).arrayBuffer());
  return Promise.all(entries.map((entry) => read(entry).catch(() => null)));
}

/** Returns whether the reader accepts the zip. */
async function check(bytes) {
  const entries = await listZip(new Blob([bytes])).catch(() => undefined);
  if (!entries?.length) return false;
  let end = 0;
  for (const { path, zip } of entries) {
    assert(end <= zip.start && zip.start + zip.packedSize < zip.end && zip.end <= bytes.length, "entries overlap");
    assert.match(path, /^[^\\\0]*[^\\\0/]$/);
    end = zip.end;
  }
  // The node must get the bytes that were hashed.
  const hashed = await contents(entries);
  const chosen = [...entries.keys()].filter(() => below(2));
  if (chosen.length === 0) return true;
  const part = await listZip(await partOfZip(chosen.map((index) => entries[index])));
  assert.deepEqual(part?.map(({ path }) => path), chosen.map((index) => entries[index].path));
  assert.deepEqual(await contents(part), chosen.map((index) => hashed[index]));
  return true;
}

const originals = paths.map((path) => readFileSync(path));
const report = { files: [], accepted: 0, refused: 0 };
for (const bytes of originals) {
  const entries = await listZip(new Blob([bytes]));
  const packed = await contents(entries);
  const text = ({ zip }, index) => `${zip.isDeflated ? inflateRawSync(packed[index]) : packed[index]}`;
  report.files.push(Object.fromEntries(entries.map((entry, index) => [entry.path, text(entry, index)])));
}
for (let round = 0; round < Number(rounds); round++) {
  const bytes = damaged(originals[round % originals.length]);
  const isAccepted = await check(bytes).catch((cause) => {
    throw new Error(`round ${round}, with the zip ${bytes.toString("base64")}`, { cause });
  });
  report[isAccepted ? "accepted" : "refused"]++;
}
console.log(JSON.stringify(report));
