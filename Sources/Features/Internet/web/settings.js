// Checks whether visitors from the Internet reach the site.
import { advice } from "../../advice.js";
import { api } from "../../api.js";
import { select, settingsEditor } from "../../pages/settings/form.js";
import { card, field, form, format, h, icon, keep, notice, toneIcons, update } from "../../ui/index.js";

/** @typedef {import("../../types.js").Finding} Finding */

const tones = /** @type {const} */ ({ good: "good", warning: "warn", problem: "bad", reachable: "good", unknown: "warn", unreachable: "bad" });

/** @type {import("../../extensions.js").Section} */
export const section = {
  questions: {
    forward_ports: ["Ask my router to let visitors in"],
    address: ["Fixed public address"],
    echo_servers: ["Pages that show your address"],
    check_interval: ["Time between checks"],
  },
};

/** @param {Finding} finding */
function step(finding) {
  const tone = tones[finding.mark];
  return h(
    "li",
    null,
    h(
      "p",
      null,
      h("strong", { class: ["toned", tone] }, icon(toneIcons[tone]), h("span", { class: "visually-hidden" }, `${finding.mark}:`), ` ${format.sentence(finding.subject).slice(0, -1)}: `),
      advice(`${finding.found}.`),
    ),
    finding.unaffected && h("p", { class: "quiet" }, `Still works: ${finding.unaffected}`),
    finding.advice && h("p", { class: "quiet" }, advice(finding.advice)),
  );
}

/**
 * The verdict, and each step on a visitor's way.
 * @param {import("../../types.js").OutsideReport} report
 */
const outsideReport = ({ verdict, summary, findings }) => [
  notice(tones[verdict], h("strong", null, format.sentence(summary))),
  h("ol", { class: "plain-list items" }, findings.map(step)),
];

/** @param {import("../../router.js").Page} page */
export function show({ root, signal }) {
  const result = keep(h("div", { class: "stack", role: "status" }));
  /** @param {import("../../ui/form.js").Values} values */
  async function onsubmit({ name }) {
    update(result);
    update(result, outsideReport(await api.post("/api/outside-check", { name: name.trim() || undefined }, { signal, timeout: 150_000, retry: true })));
  }
  const editor = settingsEditor({
    signal,
    layout: (table, controls) => controls(select(table, ["internet.forward_ports"]), select(table, ["internet.*"])),
  });
  update(
    root,
    card(
      { title: "Can visitors reach you?", icon: "search", text: "This asks your router, public STUN servers and your linked homes. It can take half a minute." },
      form({ submit: "Check", onsubmit }, field("Which name do your visitors type?", { name: "name", placeholder: "example.org", hint: "Leave it empty to check your first public name." })),
      result,
    ),
    card({ title: "Router and public address", icon: "globe" }, editor.element),
  );
}
