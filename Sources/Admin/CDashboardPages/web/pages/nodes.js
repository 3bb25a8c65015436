// The page Nodes: the members with their actions, and the Pis that ask to join.
import { extensions } from "../extensions.js";
import { session } from "../session.js";
import { subscribe } from "../stream.js";
import { badge, button, card, format, h, loadingState, pageHeader, row, update } from "../ui/index.js";
import { drain, forget, identify, power, resume } from "./nodes/actions.js";
import { addPi, joinRequests } from "./nodes/joining.js";
import { hostOf, isRunning, isServing } from "./nodes/members.js";
import { blink, board } from "./overview/lights.js";

/** @typedef {import("../types.js").Member} Member */
/** @typedef {import("../types.js").Status} Status */
/** @typedef {{version?: string, uptime_seconds?: number, lights?: import("./overview/lights.js").Lights}} Vitals */

const nameOrder = new Intl.Collator("en", { numeric: true });

/** @param {Member} member @returns {[string, import("../ui/layout.js").Tone]} */
function stateOf(member) {
  if (member.state === "dead") return ["No answer", "bad"];
  if (member.state === "left") return ["Stopped", "warn"];
  if (member.state === "suspect") return ["Slow to answer", "warn"];
  if (member.draining) return [member.finishing ? "Finishing requests" : "Drained", "warn"];
  return member.serving ? ["In service", "good"] : ["Can't serve", "bad"];
}

/** @param {Member} member @param {string} label */
function actions(member, label) {
  /** @param {string} text @param {import("../ui/icons.js").IconName} name @param {() => unknown} onclick @param {"primary"} [kind] */
  const action = (text, name, onclick, kind) =>
    h("span", { key: text }, button(text, { icon: name, small: true, kind, label: `${text} ${label}`, onclick }));
  // One element for both, so that it keeps the focus.
  const service = h(
    "span",
    { key: "service" },
    member.draining
      ? button("Resume", { icon: "play", small: true, kind: "primary", label: `Resume ${label}`, onclick: () => resume(member) })
      : button("Drain", { icon: "pause", small: true, label: `Drain ${label}`, onclick: () => drain(member) }),
  );
  if (!isRunning(member)) return [member.draining && service, action("Forget", "trash", () => forget(member))];
  return [
    action("Identify", "bulb", () => identify(member)),
    service,
    action("Restart", "refresh", () => power(member, "restart")),
    action("Switch off", "power", () => power(member, "poweroff")),
  ];
}

/** @param {Member} member @param {Status} status @param {Vitals | undefined} vitals */
function nodeRow(member, status, vitals) {
  const [state, tone] = stateOf(member);
  const isAmbiguous = status.cluster.members.some((other) => other.id !== member.id && other.name === member.name);
  const label = isAmbiguous ? `${member.name} ${member.id.slice(0, 8)}` : member.name;
  const held = status.floating.filter((floating) => floating.holder_id === member.id).map((floating) => floating.address);
  const details = isRunning(member)
    ? [vitals && (vitals.version ? `version ${vitals.version}` : "older version"), vitals?.uptime_seconds !== undefined && uptime(vitals.uptime_seconds)]
    : [`last seen ${format.ago(member.since_seconds)}`];
  return h(
    "li",
    { class: ["node-row", !isRunning(member) && "absent"], key: member.id },
    board(isRunning(member) ? vitals?.lights : undefined),
    h(
      "div",
      { class: "grow" },
      row(h("h3", null, label), badge(state, tone), isRunning(member) && held.length > 0 && badge("Leader", "accent", "crown")),
      h("p", { class: "quiet small" }, [hostOf(member), ...details].filter(Boolean).join(" · ")),
    ),
    session.isAdmin && h("div", { class: "row", key: "actions" }, actions(member, label)),
  );
}

/** @param {number} seconds */
const uptime = (seconds) => (seconds < 60 ? "just started" : `up for ${format.duration(seconds)}`);

/** @param {Status} status @param {Map<string, Vitals>} vitals */
function view(status, vitals) {
  const members = [...status.cluster.members].sort((one, other) => nameOrder.compare(one.name, other.name));
  const serving = members.filter(isServing).length;
  const text =
    members.length === 1
      ? "With a second Pi, your site stays up when one of them fails."
      : `${serving} of ${members.length} ${serving === 1 ? "is" : "are"} in service.`;
  const rows = members.map((member) => nodeRow(member, status, vitals.get(member.id)));
  return [
    session.isAdmin && joinRequests(status),
    card({ title: format.count(members.length, "node"), text, key: "members" }, h("ul", { class: "plain-list" }, rows)),
    status.lease?.state === "leased" &&
      card(
        { title: "In your router", key: "lease" },
        h("p", null, `To keep the address ${status.lease.address}, reserve it for the MAC address `, h("code", null, status.lease.hardware_address), "."),
      ),
  ];
}

/** @param {import("../router.js").Page} page */
export function show({ root, signal }) {
  /** @type {Status | undefined} */
  let status;
  /** @type {Map<string, Vitals>} */
  let vitals = new Map();
  function render() {
    const header = pageHeader("Nodes", {
      text: session.isAdmin ? "Find a Pi on the shelf, take it out of service, or let a new one in." : "Only the admin can change nodes.",
      actions: session.isAdmin && [
        extensions.map(({ nodesButton }) => nodesButton?.()),
        button("Add a Pi", { icon: "plus", kind: "primary", onclick: () => void addPi() }),
      ],
    });
    update(root, header, status ? view(status, vitals) : loadingState());
    blink(root);
  }
  render();
  subscribe("status", (value) => {
    status = value;
    render();
  }, signal);
  subscribe("vitals", (/** @type {{nodes: (Vitals & {id: string})[]}} */ report) => {
    vitals = new Map(report.nodes.map((node) => [node.id, node]));
    render();
  }, signal);
}
