// Making one cluster out of two: one asks, and the other admits it.
import { api } from "../../api.js";
import { button, copyable, details, dialog, field, format, formDialog, h, notice } from "../../ui/index.js";

/** @param {import("../../ui/form.js").Values} values */
const onsubmit = ({ fingerprint }) =>
  api.post("/api/pairing/join", { fingerprint: fingerprint.trim() }).catch((error) => {
    // The Overview doesn't show the fingerprint. The field's hint says where it is.
    throw new Error(format.sentence(error.message.replace(/: `bramble status` there shows it$/, "")));
  });

/** @param {string} own this node's fingerprint */
async function join(own) {
  const isAsking = await formDialog(
    { title: "Join another cluster?", submit: "Ask to join", danger: true, onsubmit },
    field("Fingerprint", { name: "fingerprint", required: true, hint: "The other cluster's dashboard shows it under Add a Pi." }),
    notice("warn", "All Pis of this cluster take the other's settings and passwords. They bring their site along, and its private pages become public, unless the same paths are private there."),
  );
  if (!isAsking) return;
  dialog({ title: "Now admit it" }, () => [
    h("p", { class: "quiet" }, "Within three minutes, choose Admit on the Nodes page of the other cluster. It must show this fingerprint:"),
    h("p", { class: "fingerprint mono" }, own),
  ]);
}

/** @param {string} own this node's fingerprint @param {() => void} close closes the dialog that shows this */
export const mergeHelp = (own, close) =>
  details(
    "Already two clusters?",
    h("p", { class: "quiet" }, "Choose this button in the dashboard of the one that should give up its settings. It asks for the other's fingerprint. This one's is:"),
    h("p", null, copyable(own, "the fingerprint")),
    button("Join another cluster", { onclick: () => [close(), join(own)] }),
  );
