// SHA-256 (FIPS 180-4). crypto.subtle doesn't exist over plain HTTP, and can't hash a stream.

/** @type {number[]} */
const primes = [];
for (let n = 2; primes.length < 64; n++) if (primes.every((prime) => n % prime)) primes.push(n);
/** @param {number} value */
const fractionBits = (value) => (value % 1) * 2 ** 32;
const initialState = Int32Array.from(primes.slice(0, 8), (prime) => fractionBits(Math.sqrt(prime)));
const roundConstants = Int32Array.from(primes, (prime) => fractionBits(Math.cbrt(prime)));
const schedule = new Int32Array(64);

/** @param {number} value @param {number} bits */
const rotate = (value, bits) => (value >>> bits) | (value << (32 - bits));

/**
 * Adds the 64 bytes at `offset` to `state`.
 * @param {Int32Array} state @param {Uint8Array} bytes @param {number} offset
 */
function compress(state, bytes, offset) {
  const w = schedule;
  for (let i = 0, at = offset; i < 16; i++, at += 4) {
    w[i] = (bytes[at] << 24) | (bytes[at + 1] << 16) | (bytes[at + 2] << 8) | bytes[at + 3];
  }
  for (let i = 16; i < 64; i++) {
    const x = w[i - 15];
    const y = w[i - 2];
    w[i] = w[i - 16] + (rotate(x, 7) ^ rotate(x, 18) ^ (x >>> 3)) + w[i - 7] + (rotate(y, 17) ^ rotate(y, 19) ^ (y >>> 10));
  }
  let a = state[0];
  let b = state[1];
  let c = state[2];
  let d = state[3];
  let e = state[4];
  let f = state[5];
  let g = state[6];
  let h = state[7];
  for (let i = 0; i < 64; i++) {
    const t1 = (h + (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) + ((e & f) ^ (~e & g)) + roundConstants[i] + w[i]) | 0;
    const t2 = ((rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) + ((a & b) ^ (a & c) ^ (b & c))) | 0;
    h = g;
    g = f;
    f = e;
    e = (d + t1) | 0;
    d = c;
    c = b;
    b = a;
    a = (t1 + t2) | 0;
  }
  state[0] += a;
  state[1] += b;
  state[2] += c;
  state[3] += d;
  state[4] += e;
  state[5] += f;
  state[6] += g;
  state[7] += h;
}

/** An incremental hash. */
export class SHA256 {
  state = initialState.slice();
  /** The bytes that don't fill a block yet. */
  block = new Uint8Array(64);
  length = 0;

  /** @param {Uint8Array} bytes */
  update(bytes) {
    const buffered = this.length % 64;
    this.length += bytes.length;
    let offset = 0;
    if (buffered > 0) {
      offset = Math.min(64 - buffered, bytes.length);
      this.block.set(bytes.subarray(0, offset), buffered);
      if (buffered + offset < 64) return;
      compress(this.state, this.block, 0);
    }
    for (; offset + 64 <= bytes.length; offset += 64) compress(this.state, bytes, offset);
    this.block.set(bytes.subarray(offset));
  }

  /** Returns the digest in hexadecimal. Call it once. */
  finish() {
    const padding = new Uint8Array(64 - ((this.length + 8) % 64) + 8);
    padding[0] = 0x80;
    new DataView(padding.buffer).setBigUint64(padding.length - 8, BigInt(this.length) * 8n);
    this.update(padding);
    return Array.from(this.state, (word) => (word >>> 0).toString(16).padStart(8, "0")).join("");
  }
}
