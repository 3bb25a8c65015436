// The SSH keys that log in to the cards.
import { api } from "../../api.js";
import { button, card, confirmDialog, emptyState, field, formDialog, h, load, table, update } from "../../ui/index.js";
import { reportSaved } from "./save.js";
import { watchSettings } from "./store.js";

/** @typedef {{fingerprint: string, type: string, comment: string}} Key */

const add = () =>
  formDialog(
    { title: "Add SSH keys", submit: "Add", onsubmit: async (values) => reportSaved(await api.post("/api/ssh-keys", values, { retry: true })) },
    field("What is your public key?", { name: "keys", rows: 5, required: true, placeholder: "ssh-ed25519 AAAA… ann@laptop", hint: "The text of a file such as id_ed25519.pub. One key on each line." }),
  );

/** @param {Key} key @param {boolean} isLast */
const remove = ({ fingerprint, comment }, isLast) =>
  confirmDialog({
    title: `Remove ${comment || "this key"}?`,
    text: isLast ? "It's the last key. Nobody can log in over SSH until you add another." : "Whoever is logged in with it stays logged in.",
    confirm: "Remove",
    danger: true,
    action: async () => reportSaved(await api.delete("/api/ssh-keys", { query: { fingerprint, force: isLast } })),
  });

/** @param {import("../../router.js").Page} page */
export function show({ root, signal }) {
  const content = h("div");
  const reload = load(content, () => api.get("/api/ssh-keys", { signal }), (/** @type {{keys: Key[]}} */ { keys }) =>
    table({
      label: "SSH keys",
      rows: keys,
      key: (key) => key.fingerprint,
      columns: [
        { title: "Key", cell: (key) => key.comment || key.type },
        { title: "Fingerprint", cell: (key) => h("code", null, key.fingerprint) },
        { title: "Actions", kind: "actions", cell: (key) => button("Remove", { small: true, label: `Remove ${key.comment || key.fingerprint}`, onclick: () => remove(key, keys.length === 1) }) },
      ],
      empty: emptyState({ icon: "terminal", title: "No SSH keys", text: "You only need one if you want a terminal on the Pis." }),
    }),
  );
  watchSettings((loaded) => loaded && reload(), signal);
  const actions = button("Add keys", { kind: "primary", icon: "plus", onclick: add });
  update(root, card({ title: "SSH keys", icon: "terminal", text: "They log in as root on every Pi that runs the card image.", actions }, content));
}
