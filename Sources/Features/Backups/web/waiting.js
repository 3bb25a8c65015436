// What is left to do after a restore: the confirmation, and the apps' state that has no Pi yet.
import { APIError, api } from "../../api.js";
import { differenceList } from "../../pages/settings/differences.js";
import { button, card, confirmDialog, field, form, format, formDialog, h, notice, row, table, toast } from "../../ui/index.js";

/** @typedef {{from: string, id: string, apps: string[], bytes: number, to?: string, problem?: string}} AppState */

const path = "/api/restore-confirmation";

/**
 * The apps' state of each Pi in the backup, with a choice of where it goes.
 * @param {AppState[]} states @param {string[]} nodes @param {Record<string, string>} chosen by ID @param {(id: string, node: string) => unknown} [onchange]
 */
export function stateTable(states, nodes, chosen, onchange) {
  /** @param {AppState} state */
  function choice({ id, from, to }) {
    const options = [...[...new Set([...nodes, to ?? []].flat())].map((node) => [node, node]), ["wait", "The next Pi that joins"], ["drop", "Nowhere"]];
    const value = chosen[id] ?? to ?? "wait";
    return h(
      "select",
      { name: id, "aria-label": `Where the state of ${from} goes`, onchange: (/** @type {any} */ event) => onchange?.(id, event.currentTarget.value) },
      options.map(([key, label]) => h("option", { key, value: key, selected: key === value }, label)),
    );
  }
  return table({
    label: "The apps' state",
    rows: states,
    key: ({ id }) => id,
    columns: [
      { title: "Pi in the backup", cell: ({ from, problem }) => h("div", null, h("strong", null, from), problem && h("p", { class: "bad toned small" }, format.sentence(problem))) },
      { title: "Apps", cell: ({ apps, bytes }) => `${format.list(apps)}, ${format.bytes(bytes)}` },
      { title: "Goes to", cell: choice },
    ],
  });
}

/** @param {string[]} losses */
export const lossList = (losses) => h("ul", { class: "bullets" }, losses.map((text) => h("li", null, text)));

/**
 * What would stop working, with the switch that keeps it.
 * @param {string[]} losses @param {boolean} checked @param {(event: any) => unknown} [onchange]
 */
export const keepSwitch = (losses, checked, onchange) =>
  losses.length > 0 && [
    field("Keep what was added after the backup", { type: "checkbox", name: "keep_added", checked, onchange, hint: "If you don't keep it, this stops working:" }),
    lossList(losses),
  ];

async function confirm() {
  const { status, settings = [], losses = [], options } = await api.get(path);
  const mayMove = status?.waiting.some((/** @type {string} */ topic) => /floating address|dashboard/.test(topic));
  const hint = "If this page loses its connection, open the dashboard at the old cluster's address.";
  /** @param {import("../../ui/form.js").Values} values */
  async function onsubmit({ keep_added }) {
    try {
      toast(format.sentence((await api.post(path, undefined, { query: { keep_added: keep_added?.toString() }, timeout: mayMove ? 20_000 : undefined })).message));
    } catch (error) {
      // The address may have moved before the reply was sent.
      if (!(mayMove && error instanceof APIError && error.status === 0)) throw error;
      toast(`No answer came. ${hint}`, "warn");
    }
  }
  await formDialog(
    { title: "Does this cluster replace the old one?", submit: "Confirm", danger: true, wide: settings.length > 0, onsubmit },
    notice("warn", "If the backup is from another cluster, switch that off first. Otherwise both use the same address, names and tunnels. ", mayMove && hint),
    keepSwitch(losses, options?.keep_added),
    settings.length > 0 && [losses.length > 0 && h("p", { class: "quiet" }, options?.keep_added ? "If you keep it, this changes:" : "If you don't, this changes:"), differenceList(settings)],
  );
}

function cancel() {
  const text = "These settings keep their present values. Everything else stays restored. To get the backup's values later, restore again.";
  return confirmDialog({ title: "Skip the unconfirmed settings?", text, confirm: "Skip them", danger: true, action: async () => toast(format.sentence((await api.delete(path)).message)) });
}

/** @param {import("../../types.js").Status} status */
export function waitingCards({ restore, cluster }) {
  /** @type {{waiting: string[], app_state: AppState[]}} */
  const { waiting, app_state: states } = restore ?? { waiting: [], app_state: [] };
  const nodes = cluster.members.filter(({ state }) => state === "alive").map(({ name }) => name);
  /** @param {import("../../ui/form.js").Values} values */
  async function onsubmit(values) {
    // State that already waits for a Pi that is off goes on waiting. Naming that Pi would be refused.
    const chosen = states.filter(({ id, to }) => values[id] !== to || nodes.includes(values[id]));
    if (chosen.length === 0) throw new Error("Nothing was changed. The state is installed when its Pi is back.");
    const body = { nodes: Object.fromEntries(chosen.map(({ id }) => [id, values[id]])) };
    const action = async () => toast(format.sentence((await api.post("/api/restore-state", body)).message));
    if (chosen.every(({ id }) => values[id] === "wait")) return action();
    const text = "The backup's state replaces those apps' data on the Pi that you choose. State that you give to no Pi is deleted. Neither can be undone.";
    return confirmDialog({ title: "Assign the apps' state?", text, confirm: "Assign", danger: true, action });
  }
  return [
    waiting.length > 0 &&
      card(
        { key: "waiting", icon: "clock", title: "Restore these settings, too?", text: "They could disturb another cluster that still runs, so they wait for you. Skip them if you're only testing the backup." },
        h("ul", { class: "bullets" }, waiting.map((text) => h("li", null, format.sentence(text).slice(0, -1)))),
        h("p", { class: "quiet" }, "If this cluster made the backup itself, confirming takes the backup's values, and offers to keep what you have added since. “Skip these settings” keeps all of yours."),
        row(button("Confirm the restore", { kind: "primary", onclick: confirm }), button("Skip these settings", { onclick: cancel })),
      ),
    states.length > 0 &&
      card(
        { key: "states", icon: "box", title: "Apps' state that isn't on a Pi yet", text: "The cluster keeps it until a Pi has it. It replaces what the apps have stored there." },
        form({ submit: "Assign", onsubmit }, stateTable(states, nodes, {})),
      ),
  ];
}
