// Letting new Pis in: one by its fingerprint, or all that are plugged in during three minutes.
import { api } from "../../api.js";
import { subscribe } from "../../stream.js";
import { button, card, details, dialog, format, formDialog, h, icon, notice, row, toast, toastError, update } from "../../ui/index.js";
import { mergeHelp } from "./merge.js";

/** @typedef {import("../../types.js").Status} Status */
/** @typedef {{name: string, address: string, fingerprint: string, has_private_pages?: boolean}} JoinRequest */

/** @param {JoinRequest} request */
async function admit({ name, fingerprint }) {
  await api.post("/api/pairing/admit", { fingerprint });
  toast(`${name} gets the key and joins in a moment.`);
}

/** @param {JoinRequest} request */
function confirmAdmission(request) {
  const { name, address, fingerprint, has_private_pages: hasPrivatePages } = request;
  const page = `http://${address.includes(":") ? `[${address}]` : address}/`;
  return formDialog(
    { title: `Admit ${name}?`, submit: "It's mine: admit it", onsubmit: () => admit(request) },
    h(
      "p",
      { class: "quiet" },
      "Any device on your network can ask, under any name. Check that ",
      h("a", { href: page, target: "_blank", rel: "noreferrer" }, address),
      " is the Pi that you plugged in, and that its page shows this fingerprint:",
    ),
    h("p", { class: "fingerprint mono" }, fingerprint),
    h("p", { class: "quiet" }, "It gets the cluster's key, your sites, and all settings and passwords."),
    hasPrivatePages && notice("warn", "It has private pages and brings its site along. They become public, unless the same paths are private here."),
  );
}

/**
 * Admits the Pis with these fingerprints. It asks first only for one whose private pages may become public.
 * @param {string[]} fingerprints @param {Status} status
 */
export async function admitAll(fingerprints, { pairing }) {
  /** @type {JoinRequest[]} */
  const requests = pairing?.asking ?? [];
  for (const request of requests.filter(({ fingerprint }) => fingerprints.includes(fingerprint))) {
    await (request.has_private_pages ? confirmAdmission(request) : admit(request).catch(toastError));
  }
}

/**
 * The Pis that ask to join, and the notice that pairing is open.
 * @param {Status} status
 */
export function joinRequests({ pairing }) {
  /** @type {JoinRequest[]} */
  const requests = pairing?.asking ?? [];
  /** @param {JoinRequest} request */
  const item = (request) =>
    h(
      "li",
      { class: "node-row", key: request.fingerprint },
      h("span", { class: "tile accent" }, icon("plus")),
      h(
        "div",
        { class: "grow" },
        h("h3", null, request.name),
        h("p", { class: "quiet small" }, request.address, " · ", h("code", { class: "nowrap" }, request.fingerprint)),
      ),
      row(button("Admit", { kind: "primary", icon: "check", small: true, label: `Admit ${request.name}`, onclick: () => confirmAdmission(request) })),
    );
  const close = button("Stop now", { small: true, onclick: () => api.post("/api/pairing/close", undefined, { retry: true }) });
  return [
    pairing?.standing === "open" &&
      h(
        "div",
        { key: "pairing" },
        notice("accent", `Every new Pi on your network can join for another ${format.duration(pairing.closes_in_seconds ?? 0)}.`, row(close)),
      ),
    requests.length > 0 && card({ title: "New Pis", key: "asking" }, h("ul", { class: "plain-list" }, requests.map(item))),
  ];
}

/** Explains how a Pi joins. The dialog closes when one asks. */
export function addPi() {
  return dialog({ title: "Add a Pi" }, (close, signal) => {
    const content = h("div", { class: "stack" });
    async function openPairing() {
      await api.post("/api/pairing/open", undefined, { retry: true });
      close();
    }
    const steps = () => [
      h(
        "ol",
        { class: "steps-list" },
        h("li", null, "Write the Bramble image to its card."),
        h("li", null, "Connect it to the same network, and plug it in."),
        h("li", null, "It appears on this page. Choose Admit, and compare the fingerprint with the one on the Pi's own page."),
      ),
      h("p", { class: "row quiet", role: "status" }, h("span", { class: "spinner" }), "Waiting for a new Pi"),
      details(
        "Several at once?",
        h("p", { class: "quiet" }, "Plug them all in, and each appears here. Or skip the fingerprints, and let them in before you plug them in. For three minutes, any device on your network can join without a check."),
        button("Let new Pis in", { onclick: openPairing }),
      ),
    ];
    /** @type {number | undefined} */
    let known;
    subscribe("status", (/** @type {Status} */ { pairing }) => {
      known ??= pairing?.asking.length ?? 0;
      if (pairing?.asking.length > (known ?? 0)) close();
      update(content, pairing ? [steps(), mergeHelp(pairing.fingerprint, close)] : notice("warn", "Pairing is switched off in this node's bramble.toml. Give the new Pi's card the cluster's key."));
    }, signal);
    return content;
  });
}
