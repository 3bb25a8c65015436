// Asks whether to keep a change that could lock the owner out. The nodes undo it; this only shows the time.
import { api, every, sleep } from "../../api.js";
import { latest } from "../../stream.js";
import { button, dialog, format, h, keep, notice, row, toast, update } from "../../ui/index.js";
import { loadSettings, refreshSettings, watchSettings } from "./store.js";

/** @typedef {import("./differences.js").ChangeReport} ChangeReport */

/** @param {number} deadline */
const secondsUntil = (deadline) => Math.max(0, Math.ceil((deadline - performance.now()) / 1000));

/** @param {() => Promise<string | undefined>} id @param {() => unknown} done */
function decisionButtons(id, done) {
  /** @param {string} message @param {(change?: string) => Promise<unknown>} send */
  const decide = (message, send) => async () => {
    await send(await id());
    toast(message);
    await done();
  };
  const keepChange = decide("The change stays.", (change) => api.post("/api/settings/keep", { change }, { retry: true }));
  const undoChange = decide("The change is undone.", (undo) => api.patch("/api/settings", { undo }));
  return [button("Keep the change", { kind: "primary", onclick: keepChange }), button("Undo now", { onclick: undoChange })];
}

/**
 * A notice while a change waits to be kept, whoever made it.
 * @param {AbortSignal} signal
 */
export function provisionalBanner(signal) {
  const element = keep(h("div", { class: "provisional" }));
  /** @type {import("./store.js").Provisional | undefined} */
  let change;
  watchSettings((table) => {
    if (!table) return;
    change = table.provisional;
    const id = change?.id;
    update(
      element,
      change &&
        notice(
          "warn",
          h("strong", null, `Change ${id} is undone in `, h("span", { role: "timer" }, `${change.seconds_left} s`), ", unless you keep it."),
          ` It has changed ${format.list(change.paths)}.`,
          row(decisionButtons(async () => id, refreshSettings)),
        ),
    );
  }, signal);
  every(1000, signal, () => change && refreshSettings());
  return element;
}

/**
 * The dashboard's address after a change, if this page's address stops working.
 * @param {ChangeReport} report
 */
export function newAddress({ differences }) {
  /** @param {string} path */
  const changed = (path) => differences.filter((item) => item.path === path && item.before !== item.after).map((item) => [JSON.parse(item.before), JSON.parse(item.after)])[0];
  const status = latest("status");
  const url = new URL("/#/settings/keep", location.href);
  const host = url.hostname.replace(/[[\]]/g, "");
  const nodeHost = status?.cluster.members.find((/** @type {any} */ member) => member.self)?.address.replace(/:\d+$/, "") ?? url.hostname;
  const addresses = changed("floating.addresses");
  if (addresses && status?.floating.some((/** @type {any} */ floating) => floating.address === host)) {
    /** @type {string[][]} */
    const [before, after] = addresses;
    const fixed = after.find((address) => address !== "auto");
    if (!after.includes(before.includes(host) ? host : "auto")) url.hostname = fixed?.includes(":") ? `[${fixed}]` : (fixed ?? nodeHost);
  }
  const name = changed("floating.mdns");
  if (name && host === `${name[0]}.local`) url.hostname = name[1] === "off" ? nodeHost : `${name[1]}.local`;
  const port = changed(url.protocol === "https:" ? "dashboard.https_port" : "dashboard.port");
  if (port) url.port = port[1];
  if (url.protocol === "https:" && changed("https.enabled")) {
    url.protocol = "http:";
    url.port = changed("dashboard.port")?.[1] ?? status?.dashboard.port;
  }
  return url.origin === location.origin ? null : url;
}

/**
 * Shows the countdown while `request` makes the change. Its reply may never come, because the address goes away.
 * @param {ChangeReport} preview @param {URL | null} address @param {Promise<ChangeReport>} request
 * @returns {Promise<ChangeReport>}
 */
export async function keepDialog(preview, address, request) {
  const deadline = performance.now() + 1000 * (preview.undo_after ?? 0);
  const report = { ...preview };
  const failure = await dialog({ title: address ? "The dashboard moves" : "Keep this change?" }, (close, signal) => {
    const countdown = keep(h("p", { class: "countdown", role: "timer" }));
    function tick() {
      update(countdown, `${secondsUntil(deadline)} s`);
      if (secondsUntil(deadline) > 0) return;
      close();
      toast("The time is up. Unless the change was kept, the nodes undo it now.", "warn");
    }
    tick();
    every(250, signal, tick);
    request.then((reply) => Object.assign(report, reply), (error) => error.status !== 0 && close(error));
    async function id() {
      const reply = await Promise.race([request, sleep(2000)]).catch(() => null);
      const change = reply?.id ?? (await loadSettings()).provisional?.id;
      if (!change) throw new Error("No change waits to be kept. The history shows whether it was made.");
      return change;
    }
    return [
      countdown,
      h("p", { class: "quiet" }, address ? "Open the new address, sign in there, and keep the change." : "Check that everything still works.", " If you do nothing, the nodes undo it."),
      row(address ? button(`Open ${address.host}`, { kind: "primary", icon: "external", href: address.href }) : decisionButtons(id, close)),
    ];
  });
  refreshSettings();
  if (failure) throw failure;
  return report;
}
