// The session: a bearer token in this origin's storage. A cookie would also reach the sites on other ports.

/** @typedef {{token: string, role: "admin" | "read"}} Session */

const storageKey = "bramble.session";
/** @type {Set<() => void>} */
const listeners = new Set();

/**
 * Returns a stored value; null also if the browser blocks storage.
 * @param {string} key
 */
export function stored(key) {
  try {
    return JSON.parse(localStorage.getItem(key) ?? "null");
  } catch {
    return null;
  }
}

/**
 * Stores a value, or removes it for null.
 * @param {string} key @param {unknown} value
 */
export function store(key, value) {
  try {
    if (value === null) localStorage.removeItem(key);
    else localStorage.setItem(key, JSON.stringify(value));
  } catch {
    // The value then lasts until the page is reloaded.
  }
}

/** @type {Session | null} */
let current = stored(storageKey);

/** @param {Session | null} next */
function change(next) {
  const isRoleNew = next?.role !== current?.role;
  current = next;
  if (isRoleNew) for (const listener of listeners) listener();
}

// Another tab has signed in or out.
addEventListener("storage", (event) => {
  if (event.key === storageKey || event.key === null) change(stored(storageKey));
});

export const session = {
  get token() {
    return current?.token;
  },
  /** False for the read-only password. Don't show buttons that it can't use. */
  get isAdmin() {
    return current?.role === "admin";
  },
  /**
   * Stores a session from the API, or forgets the present one.
   * @param {Session | null} next
   */
  set(next) {
    const value = next && { token: next.token, role: next.role };
    store(storageKey, value);
    change(value);
  },
  /**
   * Calls `listener` after signing in or out.
   * @param {() => void} listener
   */
  onChange(listener) {
    listeners.add(listener);
  },
};
