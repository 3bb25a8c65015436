// Makes a tar archive (GNU format) as a Blob, which refers to the files instead of holding their bytes.

const encoder = new TextEncoder();

/** @param {Uint8Array} name @param {number} size @param {string} type @param {number} mode */
function header(name, size, type, mode) {
  const block = new Uint8Array(512);
  /** @param {number} offset @param {string} text */
  const put = (offset, text) => block.set(encoder.encode(text), offset);
  block.set(name.subarray(0, 100));
  put(100, mode.toString(8).padStart(7, "0"));
  put(124, size.toString(8).padStart(11, "0"));
  // The checksum counts its own field as spaces.
  put(148, `        ${type}`);
  put(257, "ustar  ");
  const checksum = block.reduce((sum, byte) => sum + byte, 0);
  put(148, `${checksum.toString(8).padStart(6, "0")}\0`);
  return block;
}

/** @param {number} size */
const padding = (size) => new Uint8Array((512 - (size % 512)) % 512);

/** @param {{path: string, blob: Blob, isExecutable?: boolean}[]} files */
export function tar(files) {
  const parts = files.flatMap(({ path, blob, isExecutable }) => {
    const name = encoder.encode(`${path}\0`);
    const longName = name.length > 100 ? [header(encoder.encode("././@LongLink"), name.length, "L", 0), name, padding(name.length)] : [];
    return [...longName, header(name, blob.size, "0", isExecutable ? 0o755 : 0o644), blob, padding(blob.size)];
  });
  return new Blob([...parts, new Uint8Array(1024)]);
}
