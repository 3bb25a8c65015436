// The guide to a second home: #/guides/home in the first one, and #/guides/home/join in the second.
// /tunnel and /port choose how the first one is reached.
import { advice } from "../../advice.js";
import { api, every } from "../../api.js";
import { provided } from "../../extensions.js";
import { hostOf, link, steps } from "../../pages/guides/steps.js";
import { latest } from "../../stream.js";
import { button, copyable, emptyState, field, form, format, h, load, row, tabs, update } from "../../ui/index.js";
import { editHome, inviteHome, joinHome, refuseSharedNames } from "./settings.js";

/** @typedef {import("./settings.js").Home & {release?: string}} Home */
/** @typedef {import("../../pages/guides/steps.js").Step} Step */

/**
 * Each home has its own numbers, so only the ID in a release's label is the same.
 * @param {Home | undefined} home
 */
const releaseID = (home) => home?.release?.match(/\((\w+)\)/)?.[1] ?? home?.release;

/** @param {Home[]} homes @param {Home[]} others @returns {Step[]} the steps that both sides end with */
function linkSteps(homes, others) {
  const names = format.list(others.map(({ name }) => `“${name}”`));
  const down = others.filter(({ reachable, through }) => !reachable && !through);
  const isLinked = others.length > 0 && down.length === 0;
  const isSame = others.every((home) => releaseID(home) === releaseID(homes.find(({ is_self }) => is_self)));
  const problems = down.map((home) => [
    h("p", null, `The link to “${home.name}” is down. `, advice(home.problem ?? "")),
    home.addresses.length > 0 && row(button(`Change the address of “${home.name}”`, { small: true, onclick: () => editHome(home) })),
  ]);
  return [
    {
      title: "Watch the link come up",
      body: h("p", null, "The homes keep an encrypted connection, and open it again whenever it breaks."),
      result: others.length > 0 && (isLinked ? { tone: "good", text: `The link to ${names} is up.` } : { tone: "warn", text: problems }),
    },
    {
      title: "Watch the site arrive",
      body: h("p", null, "The second home gets the sites, apps and their settings. Afterwards, you can publish in either."),
      result: isLinked && (isSame ? { tone: "good", text: "All homes have the same release." } : { tone: "accent", text: "The site is being copied." }),
    },
  ];
}

/** @param {import("../../router.js").Page} page */
export function showGuide({ root, path, signal }) {
  const { checkOutside, findingsResult, verdictResult, forwardPorts } = provided("outsideSteps");
  const isJoining = path[0] === "join";
  /** @type {import("../../types.js").OutsideReport | null} */
  let report = null;

  /** @type {{name: string, report: import("../../types.js").OutsideReport} | null} */
  let tested = null;

  async function test() {
    report = await checkOutside(undefined, signal);
    await reload();
  }

  /** @param {Home[]} others @returns {Step[]} */
  const joinSteps = (others) => [
    {
      title: "Join with the code",
      body: [h("p", null, "Create a code in the first home's guide, and paste it here. This home's router needs no change."), row(button("Paste the code", { onclick: () => joinHome().then(reload) }))],
      result: others.length > 0 && { tone: "good", text: "This home has joined." },
    },
  ];

  /** @returns {import("../../types.js").Tunnel[]} */
  const tunnels = () => latest("status")?.tunnels ?? [];

  /** @param {Home | undefined} own @param {string[]} usable @param {boolean} isLinked @returns {Step[]} */
  function tunnelSteps(own, usable, isLinked) {
    const { unsharedName, connectorResult } = provided("linkTunnel");
    const tunnel = tunnels().find(({ name }) => name === unsharedName);
    /** @param {import("../../ui/form.js").Values} values */
    const add = ({ token }) => api.put(`/api/tunnels/${unsharedName}`, { token }, { timeout: 0 }).then(reload);
    /** @param {import("../../ui/form.js").Values} values */
    async function testName(values) {
      const name = hostOf(values.name);
      await refuseSharedNames([name]);
      tested = { name, report: await checkOutside(name, signal) };
      if (own && tested.report.verdict === "reachable") await api.patch(`/api/homes/${own.name}`, { addresses: [...new Set([name, ...usable])].slice(0, 4) }, { timeout: 300_000 });
      await reload();
    }
    return [
      {
        title: "Create a tunnel for the link",
        body: [
          h("p", null, "Both homes run the tunnel for your visitors, so the link needs one that only this home runs. Create a new tunnel at ", link("Cloudflare", "https://dash.cloudflare.com/"), ", and paste the command that it shows."),
          form({ submit: tunnel ? "Replace the token" : "Add the tunnel", onsubmit: add }, field("The new tunnel's command or token", { name: "token", type: "password", required: true, hint: "Adding it can take some minutes." })),
          h("p", { class: "quiet small" }, "Neither router needs a change. You can also ", link("open a port instead", "#/guides/home/port"), "."),
        ],
        result: tunnel && connectorResult(tunnel),
      },
      {
        title: "Give that tunnel a name",
        body: [
          h("p", null, "At Cloudflare, add a public hostname to the new tunnel, with the service ", copyable(`http://localhost:${tunnel?.port ?? 7388}`, "the service")),
          form({ submit: "Test and use the name", onsubmit: testName }, field("The new hostname", { name: "name", required: true, placeholder: "link.example.org" })),
        ],
        result: tested ? verdictResult(tested.report) : tunnel && isLinked && usable.length > 0 && { tone: "good", text: `This home's address is ${usable[0]}.` },
      },
    ];
  }

  /** @param {Home | undefined} own @param {string[]} usable @param {boolean} isLinked @returns {Step[]} */
  function entranceSteps(own, usable, isLinked) {
    const hasAddress = usable.length > 0;
    const prefersTunnel = tunnels().some(({ name, kind }) => name === provided("linkTunnel").unsharedName || (kind === "cloudflare" && !hasAddress));
    if (path[0] ? path[0] === "tunnel" : prefersTunnel) return tunnelSteps(own, usable, isLinked);
    return [
      {
        title: "Let the other home in",
        body: forwardPorts("port 443", button("Test the port", { onclick: test }), "#/guides/home/tunnel"),
        result: isLinked ? { tone: "good", text: "The homes reach each other." } : findingsResult(report, /^(public address|NAT|port 443)$/),
      },
    ];
  }

  /** @param {Home | undefined} own @param {string[]} usable its unshared addresses @param {Home[]} others @param {string[]} invited @returns {Step[]} */
  const inviteSteps = (own, usable, others, invited) => [
    ...entranceSteps(own, usable, others.some(({ reachable }) => reachable)),
    {
      title: "Invite it",
      body: [
        h("p", null, "Set up a Pi in the other place, as a cluster of its own. Create a code here, and paste it into this guide there."),
        row(button("Create a code", { onclick: () => inviteHome(tested ? [tested.name] : usable).then(reload) })),
      ],
      result: others.length > 0 ? { tone: "good", text: "The code has been used." } : invited.length > 0 && { tone: "accent", text: `Waiting for ${format.list(invited)} to join.` },
    },
  ];

  /** @param {{homes: Home[], invited: string[], shared_names?: string[]}} list */
  function view({ homes, invited, shared_names = [] }) {
    const own = homes.find(({ is_self }) => is_self);
    const usable = own?.addresses.filter((address) => !shared_names.includes(address)) ?? [];
    const others = homes.filter(({ is_self }) => !is_self);
    const text = ["Visitors find the home that works through ", link("a tunnel", "#/guides/tunnel"), " or ", link("DNS failover", "#/settings/dns"), ". ", link("Alerts", "#/settings/alerts"), " tell you when one is gone."];
    return steps([...(isJoining ? joinSteps(others) : inviteSteps(own, usable, others, invited)), ...linkSteps(homes, others)], emptyState({ icon: "home", tone: "good", title: "Your site has a second home", text }));
  }

  const content = h("div", { class: "stack" });
  const reload = load(content, () => api.get("/api/homes", { signal }), view);
  every(2000, signal, reload);
  const sides = [
    { label: "This is the first home", href: "#/guides/home", current: !isJoining },
    { label: "This is the second", href: "#/guides/home/join", current: isJoining },
  ];
  update(root, tabs("Which home this is", sides), content);
}
