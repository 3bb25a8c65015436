// Names that follow the public address, and where they point.
import { advice } from "../../advice.js";
import { api } from "../../api.js";
import { select, settingsEditor } from "../../pages/settings/form.js";
import { subscribe } from "../../stream.js";
import { button, card, confirmDialog, emptyState, format, h, loadingState, row, table, toast, update } from "../../ui/index.js";

/** @typedef {{name: string, home?: string, addresses: string[], why: string, route53?: string[], problem?: string}} Name */
/** @typedef {{provider: string, names: Name[], homes: unknown[]}} Report */

/**
 * What each provider needs besides its secret.
 * @type {Record<string, string[]>}
 */
const credentials = {
  route53: ["dns.key_id"],
  rfc2136: ["dns.server", "dns.key_id"],
  dyndns2: ["dns.server", "dns.key_id"],
};

const choiceLabels = {
  cloudflare: "Cloudflare",
  route53: "Route 53",
  rfc2136: "My own name server (RFC 2136)",
  dyndns2: "deSEC, OVH or another (dyndns2)",
  duckdns: "DuckDNS",
};

/** @type {import("../../extensions.js").Section} */
export const section = {
  synonyms: "domain ddns",
  fields: { provider: { choiceLabels } },
  questions: {
    provider: ["Who manages your domain?", "Many providers of dynamic DNS speak dyndns2"],
    names: ["Which names should lead to your home?", "", "www.example.org"],
    "secret cloudflare": ["What is your API token?", "It must be allowed to edit your domain's DNS records"],
    "secret duckdns": ["What is your token?", "DuckDNS shows it when you sign in"],
    "key_id route53": ["What is the access key's ID?", "The key must be allowed to change your hosted zone"],
    "secret route53": ["What is the key's secret?", "AWS shows it once, when you create the key"],
    "server rfc2136": ["Which name server takes the updates?", "Its name or address", "ns1.example.org"],
    "key_id rfc2136": ["What is the TSIG key called?", "Its name in the server's configuration"],
    "secret rfc2136": ["What is the key's secret?", "In Base64"],
    "server dyndns2": ["What is the provider's update address?", "Its instructions for routers have it", "https://update.dedyn.io"],
    "key_id dyndns2": ["What is your user name there?", "Some providers want your domain here"],
    "secret dyndns2": ["What is your password or token?", "The one for updates, which may differ from that for the website"],
    records: ["Kinds of address"],
    ttl: ["Time in caches (TTL)"],
    homes: ["Order of the homes"],
    fail_back: ["Time before names return"],
    home_names: ["A name for each home"],
  },
};

/** @param {boolean} isOn */
function route53Button(isOn) {
  const title = isOn ? "Remove Route 53's failover" : "Set up Route 53's failover";
  const text = isOn ? "Bramble then decides where the names point." : "Route 53 then decides between the first two homes. AWS charges for its health checks.";
  const [path, options] = ["/api/dns/route53-failover", { timeout: 300_000 }];
  // The message lists each record, and ends with the outcome.
  const action = async () => toast((await (isOn ? api.delete(path, options) : api.put(path, undefined, options))).message.split("\n").at(-1));
  return row(button(title, { onclick: () => confirmDialog({ title: `${title}?`, text, confirm: isOn ? "Remove" : "Set up", action }) }));
}

/** @param {Report} [report] */
function view(report) {
  if (!report) return emptyState({ icon: "globe", title: "No DNS provider", text: "Choose yours below, and your names follow your public address." });
  return [
    table({
      label: "Names",
      rows: report.names,
      key: ({ name }) => name,
      columns: [
        { title: "Name", cell: ({ name }) => name },
        { title: "Points to", cell: ({ home, addresses }) => [home, ...addresses].filter(Boolean).join(", ") },
        { title: "Why", cell: ({ why, problem }) => advice(problem ?? format.sentence(why)) },
      ],
      empty: h("p", { class: "quiet" }, "No name has been read at the provider yet."),
    }),
    report.provider === "route53" && route53Button(report.names.some((name) => name.route53)),
  ];
}

/** @param {import("../../router.js").Page} page */
export function show({ root, signal }) {
  const content = h("div", { class: "stack" });
  update(content, loadingState());
  subscribe("status", (status) => update(content, view(status.dns)), signal);
  const editor = settingsEditor({
    signal,
    layout(settings, controls, textOf) {
      const provider = textOf("dns.provider");
      const needed = provider === "off" ? [] : [...(credentials[provider] ?? []), "dns.secret", "dns.names"];
      return controls(select(settings, ["dns.provider", ...needed]), select(settings, ["dns.*"]));
    },
  });
  update(
    root,
    card({ title: "DNS", icon: "globe", text: "Where your names point, and why.", actions: button("Guides", { icon: "book", href: "#/guides" }) }, content),
    card({ title: "Provider" }, editor.element),
  );
}
