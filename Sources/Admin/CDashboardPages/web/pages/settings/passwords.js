// Settings, Passwords: the admin password and the read-only one.
import { api } from "../../api.js";
import { session } from "../../session.js";
import { badge, button, card, confirmDialog, field, format, formDialog, h, load, row, stack, toast } from "../../ui/index.js";

/** @typedef {import("../../ui/form.js").Values} Values */
/** @typedef {{has_password: boolean, has_read_only_password: boolean}} Passwords */

const secret = { type: "password", required: true, autocomplete: "new-password" };

/**
 * Lets a password manager tell the two passwords apart.
 * @param {string} name
 */
const userName = (name) => h("input", { hidden: true, autocomplete: "username", value: name });

const newPasswordFields = () => [
  field("New password", { ...secret, name: "password", minlength: 8, hint: "At least 8 characters. A few words are easy to remember." }),
  field("New password again", { ...secret, name: "again" }),
];

/** @param {Values} values @returns {string} */
function newPassword({ password, again }) {
  if (password !== again) throw new Error("The two passwords are different. Type them again.");
  return password;
}

function changeAdminPassword() {
  /** @param {Values} values */
  async function onsubmit(values) {
    const { message = "", ...grant } = await api.put("/api/passwords/admin", { current_password: values.current, password: newPassword(values) });
    session.set(grant);
    toast(`${format.sentence(message.replace("is set", "is changed"))} Other browsers must sign in again.`);
  }
  return formDialog(
    { title: "Change the admin password", submit: "Change password", onsubmit },
    userName("bramble"),
    field("Current password", { ...secret, name: "current", autocomplete: "current-password" }),
    newPasswordFields(),
  );
}

/** @param {() => Promise<void>} reload */
function setReadOnlyPassword(reload) {
  /** @param {Values} values */
  async function onsubmit(values) {
    toast(format.sentence((await api.put("/api/passwords/read-only", { password: newPassword(values) })).message));
    await reload();
  }
  return formDialog(
    { title: "Set the read-only password", submit: "Set password", onsubmit },
    h("p", { class: "quiet" }, "Choose one that isn't your admin password."),
    userName("bramble read-only"),
    newPasswordFields(),
  );
}

/** @param {() => Promise<void>} reload */
function removeReadOnlyPassword(reload) {
  async function action() {
    toast(format.sentence((await api.delete("/api/passwords/read-only")).message));
    await reload();
  }
  const text = "Everyone who has used it is signed out.";
  return confirmDialog({ title: "Remove the read-only password?", text, confirm: "Remove", danger: true, action });
}

/** @param {Passwords} passwords @param {() => Promise<void>} reload */
function view(passwords, reload) {
  const isSet = passwords.has_read_only_password;
  return stack(
    card(
      { title: "Admin password", icon: "key", text: "Whoever has it can change everything, on all your Pis." },
      h("p", null, "A new one signs out all other browsers. ", h("a", { href: "#/settings/tokens" }, "Tokens"), " keep working."),
      row(button("Change password", { onclick: changeAdminPassword })),
    ),
    card(
      {
        title: "Read-only password",
        icon: "eye",
        text: "For your family, or a screen on the wall.",
        actions: isSet ? badge("Set", "good", "check") : badge("Not set"),
      },
      h("p", null, "It shows the statistics, but no logs or settings. It can't change anything."),
      row(
        button(isSet ? "Replace" : "Set a password", { onclick: () => setReadOnlyPassword(reload) }),
        isSet && button("Remove", { kind: "quiet", icon: "trash", onclick: () => removeReadOnlyPassword(reload) }),
      ),
    ),
    card(
      { title: "If you forget the admin password", icon: "card", text: "You only need the card of one Pi." },
      h("p", null, "Put the card into your computer. Next to bramble.toml, write a new password into a text file with this name:"),
      h("p", null, h("code", null, "admin-password.txt")),
      h("p", null, "When that Pi starts, it removes the file, and all your Pis get the password."),
    ),
  );
}

/** @param {import("../../router.js").Page} page */
export function show({ root, signal }) {
  load(root, () => api.get("/api/setup", { signal }), view);
}
