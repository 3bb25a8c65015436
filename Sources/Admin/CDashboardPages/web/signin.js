// What a browser without a session sees: signing in, or choosing the first password.
import { advice } from "./advice.js";
import { APIError, api, every } from "./api.js";
import { session } from "./session.js";
import { button, codeBlock, details, field, form, h, load, notice, toastError } from "./ui/index.js";

/** @typedef {{has_password: boolean, has_read_only_password: boolean, can_set_first_password: boolean, reason?: string, message?: string, cluster_dashboard?: string, fingerprint?: string}} Setup */

/** Lets a password manager tell this password from others for the same host. */
const userName = () => h("input", { hidden: true, autocomplete: "username", value: "bramble" });

/** @param {string} title @param {string} text */
const heading = (title, text) => h("div", { class: "door-title" }, h("h1", null, title), h("p", { class: "quiet" }, text));

const otherWays = () => [
  h("p", null, "Put the card of one Pi into your computer. Write a new password into a text file admin-password.txt next to bramble.toml, and start that Pi again."),
  h("p", null, "Or log in to one of the Pis, and run this. Either way, all of them get the new password."),
  codeBlock("Command", "sudo bramble password --admin"),
];

function signInForm() {
  /** @param {import("./ui/form.js").Values} values */
  const onsubmit = async ({ password }) => session.set(await api.post("/api/session", { password }, { retry: true }));
  return [
    heading("Welcome back", "Sign in to look after your Pis."),
    form(
      { submit: "Sign in", key: "sign in", onsubmit },
      userName(),
      field("Password", { name: "password", type: "password", required: true, autofocus: true, autocomplete: "current-password" }),
    ),
    details("Forgot the password?", otherWays()),
  ];
}

/** @param {() => Promise<void>} reload */
function firstPasswordForm(reload) {
  /** @param {import("./ui/form.js").Values} values */
  async function onsubmit({ password, again }) {
    if (password !== again) throw new Error("The two passwords differ. Type them again.");
    try {
      const created = await api.post("/api/setup", { password });
      history.replaceState(null, "", "#/start");
      session.set(created);
    } catch (error) {
      if (!(error instanceof APIError && ["password_exists", "setup_closed"].includes(error.code))) throw error;
      toastError(error);
      await reload();
    }
  }
  const secret = { type: "password", required: true, autocomplete: "new-password" };
  const hint = "At least 8 characters. A few words are easy to remember.";
  return [
    heading("Make it yours", "Choose a password. It works on all your Pis, and whoever has it can change everything."),
    form(
      { submit: "Set the password", key: "first", onsubmit },
      userName(),
      field("New password", { ...secret, name: "password", minlength: 8, autofocus: true, hint }),
      field("The same again", { ...secret, name: "again" }),
    ),
  ];
}

/** @param {Setup} setup @param {() => Promise<void>} reload */
function view(setup, reload) {
  if (!setup.cluster_dashboard) return passwordView(setup, reload);
  const link = h("a", { href: `${setup.cluster_dashboard}#/nodes`, target: "_blank", rel: "noreferrer" }, `open its dashboard at ${new URL(setup.cluster_dashboard).hostname}`);
  const asking = notice(
    "accent",
    h("p", null, "This Pi asks to join a cluster on your network. If that cluster is yours, ", link, " and choose Admit. This Pi's fingerprint is ", h("code", { class: "nowrap" }, setup.fingerprint), "."),
    setup.can_set_first_password && h("p", null, "Choose a password here only if you want a second cluster."),
  );
  return [asking, passwordView(setup, reload)];
}

/** @param {Setup} setup @param {() => Promise<void>} reload */
function passwordView(setup, reload) {
  if (setup.has_password || setup.has_read_only_password) return signInForm();
  if (setup.can_set_first_password) return firstPasswordForm(reload);
  return [
    heading("No password yet", "The dashboard stays locked until it has one. Your site isn't affected."),
    notice("accent", advice(setup.message ?? "")),
    button("Check again", { icon: "refresh", onclick: reload }),
  ];
}

/** @param {HTMLElement} parent @param {AbortSignal} signal */
export function showSignIn(parent, signal) {
  const content = h("div", { class: "card" });
  const logo = h("img", { src: "bramble.svg", alt: "Bramble", width: 72, height: 72 });
  document.title = "Sign in · Bramble";
  parent.replaceChildren(h("main", { class: "door" }, logo, content));
  let isLocked = false;
  const reload = load(content, () => api.get("/api/setup", { signal }), (/** @type {Setup} */ setup, again) => {
    isLocked = !setup.has_password && !setup.has_read_only_password && !setup.can_set_first_password;
    queueMicrotask(() => /** @type {HTMLElement | null} */ (content.querySelector("[autofocus]"))?.focus());
    return view(setup, again);
  });
  every(3000, signal, () => isLocked && reload());
}
