// The guide to a public name with a certificate that browsers trust.
import { advice } from "../../advice.js";
import { APIError, api, every } from "../../api.js";
import { provided } from "../../extensions.js";
import { hostOf, link, steps } from "../../pages/guides/steps.js";
import { saveSettings } from "../../pages/settings/save.js";
import { loadSettings, settingAt, settingsView } from "../../pages/settings/store.js";
import { liveURL } from "../../site-url.js";
import { latest } from "../../stream.js";
import { button, emptyState, field, form, h, row, update } from "../../ui/index.js";

/** @typedef {import("./settings.js").Report} Certificate */

/** @param {import("../../pages/settings/store.js").Settings} table @returns {string[]} */
const publicNames = (table) => settingAt(table, "https.names")?.value ?? [];

/** @param {string} name @param {Certificate | null} certificate @param {boolean} isOrdered @returns {import("../../pages/guides/steps.js").Result | false} */
function certificateResult(name, certificate, isOrdered) {
  const wildcard = name.replace(/^[^.]*/, "*");
  if (certificate && certificate.source !== "cluster" && certificate.names.some((each) => each === name || each === wildcard)) {
    return { tone: "good", text: `The cluster has a certificate for ${name}${certificate.source === "acme" ? ", and renews it by itself" : ""}.` };
  }
  const error = !certificate?.renewing && certificate?.last_error;
  const text = error && [h("p", null, h("strong", null, "There is no certificate yet. "), "Check the steps above, and ask again."), h("p", { class: "small" }, advice(error))];
  return isOrdered && (text ? { tone: "bad", text } : { tone: "accent", text: "The cluster is asking for it. That can take a minute." });
}

/** @param {import("../../types.js").OutsideReport | null} report @param {boolean} isValidated @returns {import("../../pages/guides/steps.js").Result | null} */
function portsResult(report, isValidated) {
  if (report?.verdict === "reachable" && !report.findings.some(({ subject }) => subject === "public address")) {
    return { tone: "good", text: "Visitors come through a proxy or a tunnel, so you need no open port." };
  }
  const result = provided("outsideSteps").findingsResult(report, /^(site|NAT|port \d+)$/);
  // Many routers can't be tested from inside.
  const text = "The issuer of your certificate has reached port 80. To try port 443, open your site on a phone without Wi-Fi.";
  return isValidated && result?.tone === "warn" ? { tone: "good", text } : result;
}

/** @param {import("../../router.js").Page} page */
export function showGuide({ root, signal }) {
  const { checkOutside, findingsResult, forwardPorts } = provided("outsideSteps");
  let tested = "";
  let showsPorts = false;
  /** @type {Awaited<ReturnType<typeof checkOutside>> | null} */
  let report = null;
  /** @type {Certificate | null} */
  let certificate = null;

  /** @param {string} name @param {boolean} [isForPorts] */
  async function test(name, isForPorts = false) {
    report = await checkOutside(name, signal);
    showsPorts ||= isForPorts;
    tested = name;
    view.render();
  }

  async function readCertificate() {
    // The request is refused while HTTPS is off. After other failures, the last report stays.
    certificate = await api.get("/api/certificate", { signal }).catch((error) => (error instanceof APIError && error.code === "refused" ? null : certificate));
    view.render();
  }

  /** @param {string} name */
  async function order(name) {
    const table = await loadSettings(signal);
    const edits = [{ path: "https.names", value: [...new Set([...publicNames(table), name])] }];
    const enabling = settingAt(table, "https.enabled")?.value ? [] : [{ path: "https.enabled", value: true }];
    if (publicNames(table).includes(name) && certificate) await api.post("/api/certificate/renew");
    else await saveSettings({ edits: [...enabling, ...edits], revision: table.revision });
    await readCertificate();
  }

  const view = settingsView(signal, (table) => {
    const name = tested || (publicNames(table).find((each) => !each.startsWith("*")) ?? "");
    const isOrdered = publicNames(table).includes(name);
    const secured = certificateResult(name, certificate, isOrdered);
    const address = report?.ipv4 ? h("strong", null, report.ipv4) : "your home's public address, which the test finds";
    // Without a DNS provider, the issuer has checked the name over port 80.
    const isValidated = secured && secured.tone === "good" && certificate?.source === "acme" && !latest("status")?.dns;
    const ports = portsResult(report, isValidated);
    return steps(
      [
        {
          title: "Point the name to your home",
          body: [
            h("p", null, "Where you bought the name, give it an A record with ", address, ". If that address changes now and then, ", link("let Bramble keep the record current", "#/settings/dns"), "."),
            form({ submit: "Test the name", onsubmit: (values) => test(hostOf(values.name)) }, field("Your name", { name: "name", required: true, value: name, placeholder: "www.example.org" })),
          ],
          result: findingsResult(report, /^(name|public address)$/),
        },
        {
          title: "Let visitors in",
          body: forwardPorts("the ports 80 and 443", button("Test the ports", { disabled: !name, onclick: () => test(name, true) })),
          // The name's test checks the ports too, before the user has had a chance to open them.
          result: (showsPorts || ports?.tone === "good") && ports,
        },
        {
          title: "Get a certificate",
          body: [
            h("p", null, "It's free, and every browser trusts it. By asking for it, you accept ", link("the terms of Let's Encrypt", "https://letsencrypt.org/repository/"), "."),
            row(button(isOrdered ? "Ask again" : "Get the certificate", { disabled: !name || (secured && secured.tone !== "bad"), onclick: () => order(name) })),
          ],
          result: secured,
        },
      ],
      emptyState({ icon: "lock", tone: "good", title: "Your site has its own name", actions: button(`Open ${name}`, { kind: "primary", icon: "external", href: liveURL(`https://${name}/`) }) }),
    );
  });
  update(root, view.element);
  readCertificate();
  every(2000, signal, readCertificate);
}
