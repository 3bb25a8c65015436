// The page Events and logs, with the support file.
import { download } from "../../api.js";
import { provided } from "../../extensions.js";
import { session } from "../../session.js";
import { button, emptyState, formDialog, h, pageHeader, tabs, update } from "../../ui/index.js";
import { eventList } from "./list.js";

function saveSupportFile() {
  const onsubmit = () => download("/api/support", `bramble-support-${new Date().toISOString().slice(0, 10)}.zip`);
  return formDialog(
    { title: "Support file", submit: "Download", onsubmit },
    h("p", { class: "quiet" }, "A zip archive with the status, settings, events and logs of all nodes. Attach it when you ask for help."),
    h("p", { class: "quiet" }, "It has no keys, passwords or tokens, and not your apps' logs. It does have the names and addresses of your nodes and sites. Bramble sends it nowhere."),
  );
}

/** @param {import("../../router.js").Page} page */
export function show({ root, query, signal }) {
  const showsLogs = query.get("tab") === "logs";
  const [app, tunnel, node] = ["app", "tunnel", "node"].map((name) => query.get(name) ?? undefined);
  const logs = () =>
    session.isAdmin
      ? h("section", { class: "card" }, provided("logViewer")({ app, tunnel, node, signal, choosesSource: true }).element)
      : emptyState({ icon: "lock", title: "Logs are for the admin", text: "Sign out, and sign in with the admin password." });
  update(
    root,
    pageHeader("Events and logs", {
      text: "What has happened on all nodes, in one list.",
      actions: session.isAdmin && button("Support file", { icon: "download", onclick: saveSupportFile }),
    }),
    session.isAdmin && tabs("Events and logs", [
      { label: "Events", href: "#/events", current: !showsLogs },
      { label: "Logs", href: "#/events?tab=logs", current: showsLogs },
    ]),
    showsLogs ? logs() : eventList(signal),
  );
}
