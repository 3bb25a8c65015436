// The addresses that people use, and whether each works.
import { advice } from "../../advice.js";
import { liveURL } from "../../site-url.js";
import { badge, card, h, row } from "../../ui/index.js";

/** @typedef {{kind: string, name: string, url?: string, state: string, details?: string}} Address */

/** @type {Record<string, string>} */
const kinds = { lan: "On your network.", public: "On the Internet.", tunnel: "A tunnel.", home: "Another home." };
/** @type {Record<string, Parameters<typeof badge>>} */
const states = { works: ["Works", "good", "check"], down: ["Down", "bad", "error"], unknown: ["Unknown"] };

/** @param {Address} address */
const item = ({ kind, name, url, state, details = "" }) =>
  h(
    "li",
    { key: `${kind} ${name}` },
    row(h("strong", null, url ? h("a", { href: liveURL(url), target: "_blank", rel: "noreferrer" }, name) : name), badge(...(states[state] ?? states.unknown))),
    h("p", { class: "quiet small" }, kinds[kind], " ", advice(details)),
  );

/** @param {Address[]} [addresses] */
export const addressCard = (addresses = []) =>
  addresses.length > 0 && card({ key: "addresses", class: "address-card" }, h("ul", { class: "plain-list grid", "aria-label": "Addresses" }, addresses.map(item)));
