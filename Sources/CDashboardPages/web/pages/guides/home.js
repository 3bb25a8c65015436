// The guide to a second home: #/guides/home in the first one, and #/guides/home/join in the second.
import { advice } from "../../advice.js";
import { api, every } from "../../api.js";
import { button, emptyState, format, h, load, row, tabs, update } from "../../ui/index.js";
import { inviteHome, joinHome } from "../settings/homes.js";
import { forwardPorts } from "./router.js";
import { checkOutside, findingsResult, link, steps } from "./steps.js";

/** @typedef {import("../settings/homes.js").Home & {release?: string}} Home */
/** @typedef {import("./steps.js").Step} Step */

/**
 * Each home has its own numbers, so only the ID in a release's label is the same.
 * @param {Home | undefined} home
 */
const releaseID = (home) => home?.release?.match(/\((\w+)\)/)?.[1] ?? home?.release;

/** @param {Home[]} homes @param {Home[]} others @returns {Step[]} the steps that both sides end with */
function linkSteps(homes, others) {
  const names = format.list(others.map(({ name }) => name));
  const down = others.filter(({ reachable, through }) => !reachable && !through);
  const isLinked = others.length > 0 && down.length === 0;
  const isSame = others.every((home) => releaseID(home) === releaseID(homes.find(({ is_self }) => is_self)));
  const problems = down.map(({ name, problem }) => h("p", null, `${name} can't be reached. `, advice(problem ?? "")));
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
export function show({ root, path, signal }) {
  const isJoining = path[0] === "join";
  /** @type {import("./steps.js").Report | null} */
  let report = null;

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

  /** @param {Home[]} others @param {string[]} invited @returns {Step[]} */
  const inviteSteps = (others, invited) => [
    {
      title: "Let the other home in",
      body: forwardPorts("port 443", button("Test the port", { onclick: test })),
      result: others.some(({ reachable }) => reachable) ? { tone: "good", text: "The homes reach each other." } : findingsResult(report, /^(public address|NAT|port 443)$/),
    },
    {
      title: "Invite it",
      body: [
        h("p", null, "Set up a Pi in the other place, as a cluster of its own. Create a code here, and paste it into this guide there."),
        row(button("Create a code", { onclick: () => inviteHome().then(reload) })),
      ],
      result: others.length > 0 ? { tone: "good", text: "The code has been used." } : invited.length > 0 && { tone: "accent", text: `Waiting for ${format.list(invited)} to join.` },
    },
  ];

  /** @param {{homes: Home[], invited: string[]}} list */
  function view({ homes, invited }) {
    const others = homes.filter(({ is_self }) => !is_self);
    const text = ["Visitors find the home that works through ", link("a tunnel", "#/guides/tunnel"), " or ", link("DNS failover", "#/settings/dns"), ". ", link("Alerts", "#/settings/alerts"), " tell you when one is gone."];
    return steps([...(isJoining ? joinSteps(others) : inviteSteps(others, invited)), ...linkSteps(homes, others)], emptyState({ icon: "home", tone: "good", title: "Your site has a second home", text }));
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
