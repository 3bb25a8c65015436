// The certificate for HTTPS: the cluster's own, one from an issuer, or the owner's.
import { advice } from "../../advice.js";
import { APIError, api, download, every } from "../../api.js";
import { isReported } from "../../conditions/state.js";
import { select, settingsEditor } from "../../pages/settings/form.js";
import { reportSaved } from "../../pages/settings/save.js";
import { settingAt } from "../../pages/settings/store.js";
import { badge, button, card, confirmDialog, emptyState, facts, field, format, formDialog, h, load, notice, row, update } from "../../ui/index.js";

/**
 * @typedef {object} Report
 * @property {"cluster" | "files" | "acme"} source
 * @property {string[]} names
 * @property {string} [issuer]
 * @property {number} [expires]
 * @property {number} [next_attempt]
 * @property {boolean} renewing
 * @property {string} [last_error]
 * @property {{name: string, error: string}[]} failed_names
 */

const sources = { cluster: "The cluster's own authority", files: "Your own files", acme: "A public issuer" };
const maxFileSize = 32 << 10;

/** @param {File} file */
function readPEM(file) {
  if (file.size > maxFileSize) throw new Error(`${file.name} is larger than ${format.bytes(maxFileSize)}. Is it the right file?`);
  return file.text();
}

const upload = () =>
  formDialog(
    { title: "Use your own certificate", submit: "Upload", onsubmit: async ({ chain, key }) => reportSaved(await api.put("/api/certificate", { chain: await readPEM(chain), key: await readPEM(key) })) },
    field("Which file has the certificate?", { name: "chain", type: "file", required: true, hint: "A PEM file with the whole chain, such as fullchain.pem." }),
    field("Which file has its private key?", { name: "key", type: "file", hint: "Leave it out if it's in the same file." }),
    location.protocol === "http:" && notice("warn", "This page isn't encrypted, so others on your network could read the key."),
  );

const renew = () =>
  confirmDialog({
    title: "Renew now?",
    text: "Do this after you have repaired a port forward or a DNS record. Let's Encrypt allows five failures an hour, and five certificates a week for the same names.",
    confirm: "Renew",
    action: () => api.post("/api/certificate/renew"),
  });

const remove = () =>
  confirmDialog({
    title: "Remove your certificate?",
    text: "The nodes go back to the cluster's certificates.",
    confirm: "Remove",
    danger: true,
    action: async () => reportSaved(await api.delete("/api/certificate")),
  });

/** @param {Report | Error} report @param {() => Promise<void>} reload */
function view(report, reload) {
  if (report instanceof Error) return emptyState({ icon: "shield", title: "No certificate", text: advice(format.sentence(report.message)) });
  const { source, names, issuer, expires, next_attempt, last_error } = report;
  /** @param {string} text @param {() => Promise<unknown>} run @param {import("../../ui/icons.js").IconName} icon */
  const action = (text, run, icon) => button(text, { icon, onclick: () => run().then(reload) });
  return [
    facts([
      ["From", [sources[source], " ", report.renewing && badge("Asking the issuer", "accent")]],
      ["Valid for", names.join(", ") || "No name yet"],
      issuer && ["Issuer", issuer],
      expires && ["Expires", format.date(expires)],
      next_attempt && ["Next attempt", format.dateTime(next_attempt)],
    ]),
    last_error && !isReported("certificate") && notice("bad", advice(format.sentence(last_error))),
    last_error && report.failed_names.map(({ name, error }) => h("p", { class: "quiet small" }, `${name}: ${error}`)),
    row(
      (source === "acme" || next_attempt || last_error) && action("Renew now", renew, "refresh"),
      action("Use your own", upload, "upload"),
      source === "files" && action("Remove yours", remove, "trash"),
    ),
  ];
}

/** @param {import("../../router.js").Page} page */
export function show({ root, signal }) {
  const content = h("div", { class: "stack" });
  const fetchReport = () =>
    api.get("/api/certificate", { signal }).catch((error) => {
      if (error instanceof APIError && error.code === "refused") return error;
      throw error;
    });
  every(2000, signal, load(content, fetchReport, view));
  const https = settingsEditor({
    signal,
    layout(table, controls) {
      const main = select(table, [...(settingAt(table, "https.enabled")?.value ? [] : ["https.enabled"]), "https.names", "https.redirect"]);
      return controls(main, select(table, ["https.enabled", "https.strict", "https.issuer", "https.email", "https.eab_*"]));
    },
  });
  const authority = button("Download", { icon: "download", label: "Download the authority", onclick: () => download("/api/certificate/authority", "bramble-authority.crt") });
  update(
    root,
    card({ title: "Certificate", icon: "shield", text: "What browsers get over HTTPS." }, content),
    card({ title: "Public names", icon: "globe", text: "Let's Encrypt gives the cluster a free certificate for them, and the nodes renew it." }, https.element),
    card({ title: "The cluster's authority", icon: "key", text: "Install it on your devices, and they trust the cluster's own certificates.", actions: authority }),
  );
}
