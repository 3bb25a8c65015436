// Linked homes: clusters in other places that serve the same sites.
import { advice } from "../../advice.js";
import { api, every } from "../../api.js";
import { isReported } from "../../conditions/state.js";
import { extensions } from "../../extensions.js";
import { lines } from "../../pages/settings/control.js";
import { badge, button, card, confirmDialog, copyable, details, dialog, emptyState, field, format, formDialog, h, load, notice, row, toast, update } from "../../ui/index.js";

/**
 * @typedef {object} Home
 * @property {string} name
 * @property {boolean} is_self
 * @property {boolean} reachable
 * @property {boolean} follow_only
 * @property {string[]} addresses
 * @property {number} [since_seconds]
 * @property {string} [problem]
 * @property {string} [through]
 * @property {boolean} [removed]
 */
/** @typedef {import("../../ui/form.js").Values} Values */

const slow = { timeout: 300_000 };

/** @param {string} name */
const pathOf = (name) => `/api/homes/${encodeURIComponent(name)}`;

/** @param {string} label @param {string} name @param {string} hint @param {string[]} [addresses] */
const addressField = (label, name, hint, addresses = []) =>
  field(label, { name, rows: 2, value: addresses.join("\n"), hint: `${hint} A name or an IP address, with :PORT unless that is 443. Up to four lines.` });

/**
 * Throws if all these addresses belong to a tunnel that every home runs.
 * @param {string[]} addresses
 */
export async function refuseSharedNames(addresses) {
  const { shared_names = [] } = await api.get("/api/homes");
  const hosts = addresses.map((address) => address.toLowerCase().replace(/^https?:\/\/|\.?(:\d+)?\/?$/g, ""));
  if (hosts.length === 0 || !hosts.every((host) => shared_names.includes(host))) return;
  throw new Error(`${hosts[0]} belongs to a tunnel that both homes run, so it leads back to the home that asks. The link needs a second tunnel with its own hostname. The guide “A second home” sets that up.`);
}

/**
 * Asks for the other home's name, and shows the invitation code.
 * @param {string[]} [own] the addresses of this home to offer
 */
export async function inviteHome(own) {
  let invitation = { code: "", message: "" };
  /** @param {Values} values */
  async function onsubmit(values) {
    const addresses = { addresses: lines(values.addresses), their_addresses: lines(values.their_addresses) };
    if (!values.follow_only || values.share_credentials) await refuseSharedNames(Object.values(addresses).flat());
    invitation = await api.post("/api/homes/invitations", { ...values, ...addresses, share_credentials: values.follow_only && values.share_credentials }, slow);
  }
  const credentials = ["DNS", "tunnels", ...extensions.flatMap((extension) => extension.credentials ?? [])];
  await formDialog(
    { title: "Invite a home", submit: "Create the code", onsubmit },
    field("What do you call the other home?", { name: "name", required: true, placeholder: "parents", hint: "Small letters, digits and hyphens." }),
    addressField("Where can it reach this home?", "addresses", "The address must lead only to this home.", own),
    details(
      "More",
      addressField("Where can this home reach the other?", "their_addresses", "Only if this home can't be reached."),
      field("It only follows", { name: "follow_only", type: "checkbox", hint: "It serves, but can't change anything." }),
      field("A follower gets the credentials", { name: "share_credentials", type: "checkbox", hint: `Those for ${credentials.join(", ")} and alerts.` }),
    ),
  );
  if (!invitation.code) return;
  await dialog({ title: "The invitation code" }, (close) => [
    h("p", { class: "quiet" }, "In the other home's dashboard, open Settings, Homes, and choose Join. The code works once, for 24 hours."),
    copyable(invitation.code, "the code"),
    invitation.message && notice("accent", advice(invitation.message)),
    notice("warn", "Whoever has it gets your sites, private pages and secrets. Pass it on like a password."),
    button("Done", { kind: "primary", onclick: () => close() }),
  ]);
}

/** Asks for an invitation code, says what joining does, and joins. */
export async function joinHome() {
  let [body, question] = [{}, ""];
  /** @param {Values} values */
  async function onsubmit({ code, addresses }) {
    body = { code, addresses: lines(addresses) };
    question = (await api.post("/api/homes/join", { ...body, dry_run: true }, { retry: true })).message;
  }
  await formDialog(
    { title: "Join another home", submit: "Continue", onsubmit },
    field("What is the invitation code?", { name: "code", rows: 4, required: true, hint: "The other home creates it." }),
    details("More", addressField("Where can the others reach this home?", "addresses", "Leave it empty if they can't.")),
  );
  const action = async () => toast((await api.post("/api/homes/join", body, slow)).message);
  return question !== "" && confirmDialog({ title: "Join?", text: question, confirm: "Join", danger: true, action });
}

/** @param {Home} home */
export function editHome(home) {
  /** @param {Values} values */
  async function onsubmit({ name, addresses }) {
    const isSame = lines(addresses).join() === home.addresses.join();
    toast((await api.patch(pathOf(home.name), { name: name === home.name ? undefined : name, addresses: isSame ? undefined : lines(addresses) }, slow)).message);
  }
  return formDialog(
    { title: `Edit ${home.name}`, submit: "Save", onsubmit },
    field("What is its name?", { name: "name", required: true, value: home.name }),
    addressField("Where can other homes reach it?", "addresses", "Leave it empty if they can't.", home.addresses),
  );
}

/** @param {string} name @param {string} verb @param {string} text @param {() => unknown} reload */
function removeButton(name, verb, text, reload) {
  const action = async () => toast((await api.delete(pathOf(name), slow)).message);
  const label = `${verb}: ${name}`;
  return button(verb, { small: true, label, onclick: () => confirmDialog({ title: `${label}?`, text, confirm: verb, danger: true, action }).then(reload) });
}

/** @param {Home} home @param {boolean} isLinked @param {() => unknown} reload */
function item(home, isLinked, reload) {
  const { name, is_self, reachable, since_seconds } = home;
  const since = !is_self && since_seconds !== undefined && `${reachable ? "Linked" : "Down"} for ${format.duration(since_seconds)}`;
  const facts = [home.addresses.join(", ") || "Only dials out", since, home.through && `Changes pass through ${home.through}`];
  const state = is_self ? badge(home.removed ? "This home, removed" : "This home", "accent") : reachable ? badge("Reachable", "good") : badge("Not reachable", "bad");
  return h(
    "li",
    { key: name },
    row(
      h("div", { class: "grow" }, row(h("strong", null, name), state, home.follow_only && badge("Only follows")), h("div", { class: "quiet small" }, facts.filter(Boolean).join(" · "))),
      row(
        button("Edit", { small: true, label: `Edit ${name}`, onclick: () => editHome(home).then(reload) }),
        isLinked && !home.removed && removeButton(name, is_self ? "Leave" : "Remove", "That home keeps what it has, and serves on alone. To come back, it needs a new invitation.", reload),
      ),
    ),
    home.problem && !isReported("home_gone", name) && notice("warn", advice(home.problem)),
  );
}

/** @param {{homes: Home[], invited: string[]}} report @param {() => unknown} reload */
function view({ homes, invited }, reload) {
  if (homes.length + invited.length === 0) return emptyState({ icon: "home", title: "This is your only home", text: "Link a second cluster, and your site stays up when this house is offline." });
  /** @param {string} name */
  const invitation = (name) =>
    h("li", { key: `invited ${name}` }, row(h("div", { class: "grow row" }, h("strong", null, name), badge("Invited", "warn")), removeButton(name, "Withdraw", "Its code stops working.", reload)));
  return h("ul", { class: "plain-list items" }, homes.map((home) => item(home, homes.length > 1, reload)), invited.map(invitation));
}

/** @param {import("../../router.js").Page} page */
export function show({ root, signal }) {
  const content = h("div");
  const reload = load(content, () => api.get("/api/homes", { signal }), view);
  every(3000, signal, reload);
  const actions = [button("Invite", { kind: "primary", icon: "plus", onclick: () => inviteHome().then(reload) }), button("Join", { icon: "link", onclick: () => joinHome().then(reload) }), button("Step by step", { href: "#/guides/home" })];
  update(root, card({ title: "Homes", icon: "home", text: "Clusters in different places that serve the same sites.", actions }, content));
}
