// Numbers, sizes and times as text. Times are Unix times in seconds.

/**
 * "1,234"
 * @param {number} value @param {number} [digits] the max number of decimals
 */
export const number = (value, digits = 0) => value.toLocaleString("en", { maximumFractionDigits: digits });

/**
 * "1 file", "2 files"
 * @param {number} value @param {string} noun @param {string} [plural]
 */
export const count = (value, noun, plural = `${noun}s`) => `${number(value)} ${value === 1 ? noun : plural}`;

/**
 * "33 %"
 * @param {number} fraction from 0 to 1
 */
export const percent = (fraction) =>
  fraction > 0 && fraction < 0.001 ? "under 0.1\u00a0%" : `${number(fraction * 100, fraction < 0.01 ? 1 : 0)}\u00a0%`;

/**
 * "1.5 MB"
 * @param {number} size
 */
export function bytes(size) {
  const units = ["bytes", "kB", "MB", "GB", "TB"];
  let [value, index] = [size, 0];
  for (; value >= 999.5 && index < units.length - 1; index++) value /= 1000;
  return `${number(value, value < 10 ? 1 : 0)}\u00a0${size === 1 ? "byte" : units[index]}`;
}

/**
 * "0.4 ms", "1.2 s"
 * @param {number} value
 */
export const milliseconds = (value) =>
  value < 1000 ? `${number(value, value < 10 ? 1 : 0)}\u00a0ms` : `${number(value / 1000, 1)}\u00a0s`;

/**
 * "5 minutes"
 * @param {number} seconds
 */
export function duration(seconds) {
  if (seconds < 60) return count(Math.max(0, Math.floor(seconds)), "second");
  if (seconds < 3600) return count(Math.floor(seconds / 60), "minute");
  if (seconds < 2 * 86400) return count(Math.floor(seconds / 3600), "hour");
  return count(Math.floor(seconds / 86400), "day");
}

/**
 * "5 minutes ago"
 * @param {number} seconds the age
 */
export const ago = (seconds) => (seconds < 5 ? "just now" : `${duration(seconds)} ago`);

/**
 * "5 minutes ago"
 * @param {number} time
 */
export const since = (time) => ago(Date.now() / 1000 - time);

/**
 * "14:05"
 * @param {number} time @param {boolean} [withSeconds]
 */
export const clock = (time, withSeconds = false) =>
  new Date(time * 1000).toLocaleTimeString("en-GB", { timeStyle: withSeconds ? "medium" : "short" });

/**
 * "3 Mar 2026"
 * @param {number} time
 */
export const date = (time) => new Date(time * 1000).toLocaleDateString("en-GB", { dateStyle: "medium" });

/**
 * "3 Mar 2026, 14:05"
 * @param {number} time
 */
export const dateTime = (time) => `${date(time)}, ${clock(time)}`;

/**
 * "a, b and c", or "a, b, c and 4 more"
 * @param {string[]} items @param {number} [max]
 */
export function list(items, max = 4) {
  const shown = items.length > max ? [...items.slice(0, max - 1), `${items.length - max + 1} more`] : items;
  return new Intl.ListFormat("en-GB").format(shown);
}

/**
 * Starts `text` with a capital letter, unless it starts with a file or a host, and ends it with a full stop.
 * @param {string} text
 */
export const sentence = (text) => text.replace(/^(?!\S+[./]\w)./, (first) => first.toUpperCase()) + (/[.!?]$/.test(text) ? "" : ".");
