// Shows the page that the URL's fragment names, such as "#/sites/example.org?tab=releases".
import { extensions } from "./extensions.js";
import { session } from "./session.js";
import { button, emptyState, errorState, h, isAbort, update } from "./ui/index.js";

/**
 * What a page's `show` function gets. It is called again, with a new root, whenever the fragment changes.
 * @typedef {object} Page
 * @property {HTMLElement} root an empty stack for the content, which starts with `pageHeader`
 * @property {string[]} path the decoded segments after the page's name
 * @property {URLSearchParams} query
 * @property {AbortSignal} signal aborts when the user leaves; pass it to `subscribe`, `every` and GET requests
 */

/** @typedef {{name: string, title: string, icon?: import("./ui/icons.js").IconName, adminOnly?: boolean, show?: (page: Page) => unknown}} Entry */

/**
 * The frame's pages, each a module in `pages/`. Those with an icon are in the navigation.
 * @type {Entry[]}
 */
const framePages = [
  { name: "overview", title: "Overview", icon: "overview" },
  { name: "sites", title: "Sites", icon: "globe" },
  { name: "nodes", title: "Nodes", icon: "chip" },
  { name: "settings", title: "Settings", icon: "settings", adminOnly: true },
  { name: "guides", title: "Guides", adminOnly: true },
  { name: "start", title: "Make it yours", adminOnly: true },
];

/** The order of the navigation. Other pages go where "*" is. */
const order = ["overview", "sites", "apps", "nodes", "events", "updates", "backups", "*", "settings"];

/** @param {Entry} entry */
const rank = ({ name }) => order.indexOf(order.includes(name) ? name : "*");

/** @returns {Entry[]} those of the frame and of the features */
export const pages = () => [...framePages, ...extensions.flatMap(({ page }) => page ?? [])].sort((one, other) => rank(one) - rank(other));

/**
 * The fragment for these path segments.
 * @param {...string} segments
 */
export const href = (...segments) => `#/${segments.map(encodeURIComponent).join("/")}`;

/**
 * Goes to a fragment.
 * @param {string} fragment
 */
export function navigate(fragment) {
  location.hash = fragment;
}

function parseFragment() {
  const [, path, query] = /^#?\/?([^?]*)\??(.*)$/.exec(location.hash) ?? [];
  try {
    const [name = "overview", ...rest] = path.split("/").filter(Boolean).map(decodeURIComponent);
    return { name, path: rest, query: new URLSearchParams(query) };
  } catch {
    return { name: "", path: [], query: new URLSearchParams() };
  }
}

/** @param {string} name @returns {Promise<{show: (page: Page) => unknown}>} */
const importPage = (name) => import(`./pages/${name}.js`);

/** @param {Page} page @param {Entry | undefined} entry */
async function showPage(page, entry) {
  const heading = h("h1", { class: "visually-hidden" }, entry?.title ?? "Not found");
  const actions = button("Go to the overview", { href: "#/" });
  if (!entry) return update(page.root, heading, emptyState({ icon: "search", title: "There's no such page", actions }));
  if (entry.adminOnly && !session.isAdmin) {
    const text = "You signed in with the read-only password. Sign out, and sign in with the admin password.";
    return update(page.root, heading, emptyState({ icon: "lock", title: "This page is for the admin", text, actions }));
  }
  try {
    const show = entry.show ?? (await importPage(entry.name)).show;
    if (!page.signal.aborted) await show(page);
  } catch (error) {
    if (!isAbort(error)) update(page.root, heading, errorState(error, () => location.reload()));
  }
}

/**
 * Keeps the page of the URL in `main` until `signal` aborts.
 * @param {HTMLElement} main @param {(name: string, page: Page) => void} onchange @param {AbortSignal} signal
 */
export function startRouter(main, onchange, signal) {
  let current = new AbortController();
  /** @param {Event} [event] */
  async function route(event) {
    current.abort();
    current = new AbortController();
    const { name, path, query } = parseFragment();
    const entry = pages().find((page) => page.name === name);
    const page = { root: h("div", { class: "stack" }), path, query, signal: current.signal };
    const wasOnTab = document.activeElement?.closest(".tabs");
    document.title = `${entry?.title ?? "Not found"} · Bramble`;
    main.replaceChildren(page.root);
    onchange(name, page);
    if (event) {
      scrollTo(0, 0);
      main.setAttribute("aria-label", entry?.title ?? "Not found");
      main.focus({ preventScroll: true });
    }
    await showPage(page, entry);
    const tab = page.root.querySelector(".tabs [aria-current]");
    tab?.scrollIntoView({ block: "nearest", inline: "center" });
    if (wasOnTab && tab instanceof HTMLElement && document.activeElement === main) tab.focus();
  }
  addEventListener("hashchange", route, { signal });
  signal.addEventListener("abort", () => current.abort());
  route();
}
