// The button for a condition's fix. The actions are those of Fix.swift.
import { places } from "../advice-rules.js";
import { api } from "../api.js";
import { extensions } from "../extensions.js";
import { drain, identify, resume } from "../pages/nodes/actions.js";
import { admitAll } from "../pages/nodes/joining.js";
import { dashboardOf } from "../pages/nodes/members.js";
import { button, confirmDialog, toast } from "../ui/index.js";
import { fragmentOf } from "./state.js";

/** @param {boolean} hasLostSites */
const confirmSettings = (hasLostSites) =>
  confirmDialog({
    title: hasLostSites ? "Go on without the other sites?" : "Go on without these settings?",
    text: hasLostSites
      ? "The main site is served again. Other sites, apps and tokens are lost. If you have a backup or another Pi, use that instead."
      : "Private pages that are missing become public, and a missing address stops working. If that is a mistake, put them back instead.",
    confirm: "Go on without them",
    danger: true,
    action: async () => toast((await api.post("/api/settings/confirm")).notes?.join(" ") || "Confirmed."),
  });

/** @param {string} [site] */
const acceptRules = (site) =>
  confirmDialog({
    title: "Use the rules of netlify.toml?",
    text: "They apply now, and whenever you publish this site. To undo this, roll back on the Sites page.",
    confirm: "Publish with the rules",
    action: async () => {
      const { warnings = [] } = await api.post(`/api/site/netlify-rules${site ? `?site=${encodeURIComponent(site)}` : ""}`);
      toast(["The rules are in use.", ...warnings].join(" "));
    },
  });

/**
 * @param {import("../types.js").Condition} condition @param {import("../types.js").Status} status
 * @param {import("../ui/button.js").ButtonOptions} style @param {string} [current] the fragment that is shown, which needs no link
 */
export function fixButton(condition, status, style, current) {
  const { action, targets, label } = condition.fix;
  const member = status.cluster.members.find(({ id }) => id === targets[0]);
  // A node that hasn't been seen since the start may not be among the members.
  const node = member ?? { id: targets[0], name: condition.name };
  /** @param {() => unknown} onclick */
  const run = (onclick) => button(label, { ...style, onclick });
  switch (action) {
    case "logs":
      return button(label, { ...style, href: places.logs[0] });
    case "admit":
      return run(() => admitAll(targets, status));
    case "forget":
      // Most Pis that are gone come back. The page Nodes has the button for those that don't.
      return current !== places.nodes[0] && button("Show the Pis", { ...style, href: places.nodes[0] });
    case "resume":
      return run(() => resume(node));
    case "identify":
      return run(() => identify(node));
    case "drain":
      return member && !member.draining && run(() => drain(member));
    case "use_rules":
      return run(() => acceptRules(targets[0]));
    case "confirm_settings":
      return node.id === status.node.id
        ? run(() => confirmSettings(condition.code === "state_lost"))
        : member && button(`${label} on ${member.name}`, { ...style, href: dashboardOf(member) });
    default: {
      const fix = extensions.find(({ fixes }) => fixes?.[action])?.fixes?.[action];
      if (fix) return run(fix);
      const href = fragmentOf(condition, status);
      return !current?.startsWith(href) && button(label, { ...style, href });
    }
  }
}
