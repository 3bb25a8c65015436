// The Pis as cards. The floating address moves from card to card in a takeover.
import { subscribe } from "../../stream.js";
import { announce, badge, format, h, icon, loadingState, meter, segmented, update } from "../../ui/index.js";
import { blink, board } from "./lights.js";

/** @typedef {import("../../types.js").Status} Status */
/** @typedef {import("../../ui/layout.js").Tone} Tone */
/** @typedef {{total_bytes: number, free_bytes: number}} Space */
/**
 * @typedef {object} Vitals
 * @property {string} id
 * @property {string} name
 * @property {string} state
 * @property {string} role
 * @property {number} share
 * @property {{kind: string, text: string, advice: string}[]} problems
 * @property {import("./lights.js").Lights} [lights]
 * @property {string} [version]
 * @property {number} [uptime_seconds]
 * @property {number} [temperature_celsius]
 * @property {string} [undervoltage]
 * @property {Space} [memory]
 * @property {Space} [card]
 * @property {number} [card_errors]
 */

/** With more nodes, the cards start compact. */
const maxDetailedCards = 12;
const takeoverNoteMilliseconds = 60_000;
const nameOrder = new Intl.Collator("en", { numeric: true });

/** @type {Record<string, [string, Tone]>} */
const roles = {
  leader: ["Leader", "accent"],
  member: ["Member", "good"],
  drained: ["Drained", "warn"],
  not_serving: ["Can't serve", "bad"],
  suspect: ["Not answering", "warn"],
  dead: ["Gone", "bad"],
  left: ["Stopped", "neutral"],
};
/** @type {Record<string, [string, Tone | undefined]>} */
const voltages = { never: ["Good", undefined], earlier: ["Was too low", "warn"], now: ["Too low", "bad"] };

/** @param {string} label @param {string | false | undefined} value @param {Tone | false} [tone] @param {number} [fraction] */
const reading = (label, value, tone, fraction) =>
  h(
    "div",
    null,
    h("dt", null, label),
    h(
      "dd",
      { class: value ? tone && `toned ${tone}` : "quiet" },
      value || "Unknown",
      fraction !== undefined && meter(fraction, { label, tone: tone || "neutral" }),
    ),
  );

/** @param {string} label @param {Space | undefined} space @param {boolean} isLow */
const spaceReading = (label, space, isLow) =>
  reading(label, space && `${format.bytes(space.free_bytes)} free`, isLow && "bad", space && 1 - space.free_bytes / space.total_bytes);

/** @param {Vitals} node */
function readings(node) {
  /** @param {string} kind */
  const has = (kind) => node.problems.some((problem) => problem.kind === kind);
  const { temperature_celsius: celsius, card_errors: errors } = node;
  const [voltage, voltageTone] = voltages[node.undervoltage ?? ""] ?? [];
  const share = format.percent(node.share);
  return [
    h(
      "div",
      { class: "share" },
      h("p", null, h("strong", null, share), " of the visitors"),
      meter(node.share, { label: "Share of the visitors" }),
    ),
    h(
      "dl",
      { class: "readings" },
      reading("Temperature", celsius !== undefined && `${format.number(celsius)}\u00a0°C`, has("heat") && "bad"),
      reading("Voltage", voltage, voltageTone),
      spaceReading("Memory", node.memory, false),
      spaceReading("Card", node.card, has("card_full")),
      reading("Card errors", errors !== undefined && (errors ? format.number(errors) : "None"), Boolean(errors) && "bad"),
      reading("Version", node.version ?? (node.lights ? undefined : "Older version")),
    ),
  ];
}

/** @param {Vitals} node @param {Status} status @param {boolean} isCompact */
function piCard(node, status, isCompact) {
  const member = status.cluster.members.find(({ id }) => id === node.id);
  const addresses = status.floating.filter((floating) => floating.holder_id === node.id);
  // The status arrives first, and decides where the two differ.
  const state = member?.state ?? node.state;
  const isAlive = state === "alive";
  const role = addresses.length > 0 ? "leader" : node.role === "leader" || node.role === "gone" ? "member" : node.role;
  const [roleName, tone] = roles[isAlive ? role : state] ?? [role, "neutral"];
  const absence = member && `${state === "left" ? "Stopped" : "Last heard"} ${format.ago(member.since_seconds)}`;
  const chips = addresses.map(({ address }) =>
    h("span", { class: "floating", key: address, "data-address": address }, icon("globe"), h("span", { class: "visually-hidden" }, "Has the address "), address),
  );
  return h(
    "li",
    { class: ["card pi", chips.length > 0 && "leading", !isAlive && "absent"], key: node.id, "data-node": node.name },
    h("div", { class: "addresses" }, chips),
    h(
      "div",
      { class: "pi-head" },
      board(isAlive ? node.lights : undefined),
      h(
        "div",
        { class: "grow" },
        h("h3", null, node.name),
        h("div", { class: "row" }, badge(roleName, tone), isCompact && node.problems.length > 0 && badge("Hardware", "bad", "warning")),
      ),
    ),
    !isCompact && (isAlive ? readings(node) : h("p", { class: "absence quiet" }, icon("power"), absence)),
  );
}

/**
 * Runs `change`, and slides each address from its old card to its new one.
 * @param {HTMLElement} root @param {Map<string, DOMPoint>} places where each address was last shown @param {() => void} change
 */
function slideAddresses(root, places, change) {
  const chips = () => [...root.querySelectorAll("[data-address]")];
  const before = new Set(chips());
  change();
  for (const chip of chips()) {
    const card = /** @type {HTMLElement} */ (chip.closest(".pi"));
    const [address, now] = [chip.getAttribute("data-address") ?? "", new DOMPoint(card.offsetLeft, card.offsetTop)];
    const old = places.get(address);
    places.set(address, now);
    if (!old || before.has(chip) || matchMedia("(prefers-reduced-motion: reduce)").matches) continue;
    chip.animate({ translate: [`${old.x - now.x}px ${old.y - now.y}px`, "0 0"] }, { duration: 700, easing: "ease-in-out" });
  }
}

/** @param {AbortSignal} signal */
export function pis(signal) {
  const root = h("section", { class: "stack pis" });
  /** @type {{status?: Status, nodes?: Vitals[], isCompact?: boolean, takeover?: {text: string, time: number}}} */
  const state = {};
  /**
   * The name of each address's last known holder.
   * @type {Map<string, string>}
   */
  const holders = new Map();
  const places = new Map();

  /** @param {boolean} isCompact */
  function setCompact(isCompact) {
    state.isCompact = isCompact;
    render();
  }

  function render() {
    const { status, nodes, takeover } = state;
    if (!status || !nodes) return update(root, loadingState());
    const hasMany = nodes.length > maxDetailedCards;
    const isCompact = hasMany && (state.isCompact ?? true);
    const isRecent = takeover && Date.now() - takeover.time < takeoverNoteMilliseconds;
    const heading = h(
      "div",
      { class: "row" },
      h("h2", { class: "grow nowrap" }, "Your Pis"),
      isRecent && h("p", { class: "takeover", key: takeover.time }, icon("swap"), `${takeover.text} at ${format.clock(takeover.time / 1000, true)}`),
      hasMany && segmented("Size of the cards", [[true, "Compact"], [false, "Details"]], isCompact, setCompact),
    );
    const cards = nodes.map((node) => piCard(node, status, isCompact));
    slideAddresses(root, places, () => update(root, heading, h("ul", { class: ["grid plain-list", isCompact && "compact"] }, cards)));
    blink(root);
  }

  /** @param {Status} status */
  function onStatus(status) {
    for (const { address, holder_name: name } of status.floating) {
      const previous = holders.get(address);
      if (name) holders.set(address, name);
      if (!name || !previous || name === previous) continue;
      state.takeover = { text: `${name} took over from ${previous}`, time: Date.now() };
      announce(state.takeover.text);
    }
    state.status = status;
    render();
  }

  /** @param {{nodes: Vitals[]}} report */
  function onVitals(report) {
    state.nodes = [...report.nodes].sort((one, other) => nameOrder.compare(one.name, other.name));
    render();
  }

  render();
  subscribe("status", onStatus, signal);
  subscribe("vitals", onVitals, signal);
  return root;
}
