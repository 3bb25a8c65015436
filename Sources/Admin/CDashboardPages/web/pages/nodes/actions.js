// What the buttons of a node do. Actions that visitors may notice, or that can't be undone from here, ask first.
import { api } from "../../api.js";
import { latest } from "../../stream.js";
import { confirmDialog, h, notice, stack, toast } from "../../ui/index.js";
import { dashboardOf, hostOf, isServing } from "./members.js";

/** @typedef {import("../../types.js").Member} Member */
/** @typedef {{id: string, name: string, state?: string}} KnownNode */

/** @param {KnownNode} member @param {string} [action] */
const path = (member, action) => `/api/nodes/${member.id}${action ? `/${action}` : ""}`;

/** @param {Member} member */
function isLastServing(member) {
  /** @type {Member[]} */
  const serving = latest("status").cluster.members.filter(isServing);
  return serving.length === 1 && serving[0].id === member.id;
}

/**
 * Whether this page was opened at the node's own address or name, and not at the floating one.
 * @param {Member} member
 */
const servesThisPage = (member) => [hostOf(member), member.name, `${member.name}.local`].includes(location.hostname);

/**
 * What a new card would erase on this node, if anything.
 * @param {KnownNode} member
 */
function cardWarning(member) {
  const text = latest("status").card_warnings?.[member.id];
  return text && notice("warn", text);
}

/** @param {KnownNode} member */
export async function identify(member) {
  const { message } = await api.post(path(member, "identify"), undefined, { retry: true });
  toast(`${message}.`, "accent");
}

/** @param {Member} member */
export async function drain(member) {
  const action = () => api.post(path(member, "drain"), undefined, { retry: true });
  if (isLastServing(member)) {
    const own = `${dashboardOf(member)}#/nodes`;
    const text = stack(
      notice("bad", `${member.name} is the last node that serves your site. Visitors can't reach it until you choose Resume.`),
      !servesThisPage(member) &&
        h("p", null, "This page may stop answering, too. You then find it at ", h("a", { href: own, target: "_blank" }, own), "."),
    );
    if (!(await confirmDialog({ title: `Drain ${member.name}?`, text, confirm: "Drain", danger: true, action }))) return;
  } else await action();
  toast(`${member.name} is going out of service. It stays out until you choose Resume, even after a restart.`);
}

/** @param {KnownNode} member */
export async function resume(member) {
  await api.post(path(member, "resume"), undefined, { retry: true });
  toast(member.state === "alive" ? `${member.name} is going back into service.` : `${member.name} will be in service when it's back.`);
}

/** @param {Member} member @param {"restart" | "poweroff"} kind */
export async function power(member, kind) {
  const { name } = member;
  const isRestart = kind === "restart";
  const isLast = isLastServing(member);
  const comeback = member.draining ? "It stays drained afterwards." : "It comes back by itself, usually within a minute or two.";
  const text = stack(
    h(
      "p",
      null,
      `${name} finishes its requests and then ${isRestart ? `restarts. ${comeback}` : "switches off."}`,
      isServing(member) && !isLast && " The other nodes serve your site meanwhile.",
    ),
    isLast && notice("bad", `${name} is the last node that serves your site. The site is down until it's back.`),
    !isRestart && notice("warn", "You can't switch it on from here. To start it again, pull its plug and put it back."),
    !isRestart && cardWarning(member),
    (isLast || servesThisPage(member)) && h("p", null, "This page won't answer while it's away."),
  );
  const confirm = isRestart ? "Restart" : "Switch off";
  const action = () => api.post(path(member, kind));
  if (await confirmDialog({ title: `${confirm} ${name}?`, text, confirm, danger: isLast || !isRestart, action })) {
    toast(isRestart ? `${name} is restarting.` : `${name} is switching off. Wait until its lights are still before you pull the plug.`);
  }
}

/** @param {KnownNode} member */
export async function forget(member) {
  const text = stack(
    h("p", null, "The other nodes stop warning you that it's missing. If it ever comes back, it's a member again."),
    h("p", null, "Its card still has the cluster's key. If it was stolen, replace the key."),
    cardWarning(member),
  );
  const action = () => api.delete(path(member));
  if (await confirmDialog({ title: `Forget ${member.name}?`, text, confirm: "Forget", danger: true, action })) {
    toast(`${member.name} is forgotten.`);
  }
}
