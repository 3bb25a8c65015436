// Creates and updates elements. Strings always become text nodes, so no input is ever parsed as HTML.

/** @typedef {Node | string | number | boolean | null | undefined | ChildList} Child */
/** @typedef {Array<Child>} ChildList */
/**
 * Attributes by their HTML names. `true` sets an empty attribute; `false`, `null` and `undefined` set none, except
 * for `aria-*`. Special: `on…` handlers, `class` (a string or list), `style` (an object of CSS properties), `key`
 * (the identity among siblings for `update`), and `data-unmanaged` (`update` leaves the children alone).
 * @typedef {Record<string, any>} Props
 */

/** @type {WeakMap<EventTarget, Record<string, (event: Event) => unknown>>} */
const handlers = new WeakMap();
/** @type {WeakMap<Node, string>} */
const keys = new WeakMap();
/** @type {WeakSet<Node>} */
const kept = new WeakSet();
/**
 * Placeholders for kept elements, which would lose focus if they moved into a new tree.
 * @type {WeakMap<Node, Node>}
 */
const placeholders = new WeakMap();
/** Attributes that hold the state of an interaction. `update` doesn't change them. */
const stateAttributes = new Set(["open", "aria-busy", "aria-invalid"]);

/** @param {Event} event */
function dispatch(event) {
  if (event.currentTarget) handlers.get(event.currentTarget)?.[event.type]?.(event);
}

/** @param {Element} element @param {Record<string, (event: Event) => unknown>} byType */
function setHandlers(element, byType) {
  handlers.set(element, byType);
  for (const type of Object.keys(byType)) element.addEventListener(type, dispatch);
}

/** @param {Child} child @returns {Node[]} */
function toNodes(child) {
  if (Array.isArray(child)) return child.flatMap(toNodes);
  if (child === null || child === undefined || typeof child === "boolean" || child === "") return [];
  if (child instanceof DocumentFragment) return [...child.childNodes];
  return [child instanceof Node ? child : document.createTextNode(String(child))];
}

/** @param {HTMLElement | SVGElement} element @param {Props | null | undefined} props @param {Child} children */
function fill(element, props, children) {
  /** @type {Record<string, (event: Event) => unknown>} */
  const byType = {};
  for (const [name, value] of Object.entries(props ?? {})) {
    if (value === null || value === undefined) continue;
    if (name.startsWith("aria-")) element.setAttribute(name, String(value));
    else if (value === false) continue;
    else if (name.startsWith("on")) byType[name.slice(2).toLowerCase()] = value;
    else if (name === "key") keys.set(element, String(value));
    else if (name === "class") element.setAttribute(name, [value].flat().filter(Boolean).join(" "));
    else if (name === "style") for (const key of Object.keys(value)) element.style.setProperty(key, value[key]);
    else if (name === "value" && element instanceof HTMLTextAreaElement) element.defaultValue = value;
    else if (name === "href" && !isSafeLink(value)) continue;
    else element.setAttribute(name, value === true ? "" : String(value));
  }
  setHandlers(element, byType);
  for (const node of toNodes(children)) {
    if (kept.has(node) && node.isConnected) {
      const placeholder = document.createComment("");
      placeholders.set(placeholder, node);
      element.append(placeholder);
    } else element.append(node);
  }
}

/** @param {string} href */
function isSafeLink(href) {
  try {
    return ["http:", "https:", "blob:"].includes(new URL(href, location.href).protocol);
  } catch {
    return false;
  }
}

/**
 * Creates an HTML element.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag @param {Props | null} [props] @param {...Child} children
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export function h(tag, props, ...children) {
  const element = document.createElement(tag);
  fill(element, props, children);
  return element;
}

/**
 * Creates an SVG element.
 * @param {keyof SVGElementTagNameMap} tag @param {Props | null} [props] @param {...Child} children
 * @returns {SVGElement}
 */
export function svg(tag, props, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  fill(element, props, children);
  return element;
}

/**
 * Makes `update` insert this very element, and never patch it. For elements that code holds a reference to.
 * @template {Node} T @param {T} element @returns {T}
 */
export function keep(element) {
  kept.add(element);
  return element;
}

/**
 * Makes the children of `parent` equal to `children` by patching the present elements, so that focus, selection,
 * scroll position and typed text stay. A handler must use `event.currentTarget`, because the element that it was
 * created with may be discarded. `parent` becomes a kept element.
 * @param {Element} parent @param {...Child} children
 */
export function update(parent, ...children) {
  const focused = document.activeElement;
  patchChildren(keep(parent), toNodes(children));
  // Reordering removes the focus.
  if (focused instanceof HTMLElement && focused.isConnected && document.activeElement === document.body) {
    focused.focus({ preventScroll: true });
  }
}

/** @param {Node} node */
const identity = (node) => `${node.nodeName} ${keys.get(node) ?? (node instanceof Element ? node.id : "")}`;

/** @param {Element} parent @param {Node[]} wanted */
function patchChildren(parent, wanted) {
  const present = [...parent.childNodes];
  /** @type {Map<string, Node[]>} */
  const reusable = new Map();
  for (const node of present) {
    if (kept.has(node) || wanted.includes(node)) continue;
    const list = reusable.get(identity(node));
    if (list) list.push(node);
    else reusable.set(identity(node), [node]);
  }
  const result = wanted.map((child) => {
    const node = placeholders.get(child) ?? child;
    if (node.isConnected) return node;
    const match = kept.has(node) ? undefined : reusable.get(identity(node))?.shift();
    return match ? patch(match, node) : resolvePlaceholders(node);
  });
  const staying = new Set(result);
  for (const node of present) if (!staying.has(node) && node.parentNode === parent) node.remove();
  let next = parent.firstChild;
  for (const node of result) {
    if (node === next) next = node.nextSibling;
    else parent.insertBefore(node, next);
  }
}

/** @param {Node} root */
function resolvePlaceholders(root) {
  for (const child of [...root.childNodes]) {
    const element = placeholders.get(child);
    if (element) child.replaceWith(element);
    else resolvePlaceholders(child);
  }
  return root;
}

/** @param {Node} node @param {Node} model */
function patch(node, model) {
  if (!(node instanceof Element && model instanceof Element)) {
    if (node.nodeValue !== model.nodeValue) node.nodeValue = model.nodeValue;
    return node;
  }
  for (const name of new Set([...node.getAttributeNames(), ...model.getAttributeNames()])) {
    const value = model.getAttribute(name);
    if (stateAttributes.has(name) || value === node.getAttribute(name)) continue;
    // The CSP forbids setting the style attribute, but allows the CSSOM.
    if (name === "style") /** @type {HTMLElement} */ (node).style.cssText = value ?? "";
    else if (value === null) node.removeAttribute(name);
    else node.setAttribute(name, value);
  }
  setHandlers(node, handlers.get(model) ?? {});
  if (!node.hasAttribute("data-unmanaged")) patchChildren(node, [...model.childNodes]);
  return node;
}

let lastID = 0;

/** Returns an `id` that no other element has. */
export const uniqueID = () => `id-${++lastID}`;
