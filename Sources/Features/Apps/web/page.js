// Apps and services: the list, or one app with its tabs.
import { appURL, currentFigures, findApp, servicePort, stateBadge } from "../../app-state.js";
import { featureAppCards, programDrops, provided } from "../../extensions.js";
import { editEntry } from "../../pages/settings/entries.js";
import { entryForms } from "../../pages/settings/entry-forms.js";
import { saveSettings } from "../../pages/settings/save.js";
import { href, navigate } from "../../router.js";
import { session } from "../../session.js";
import { subscribe } from "../../stream.js";
import { badge, button, card, emptyState, figures, format, grid, h, icon, keep, loadingState, pageHeader, table, tabs, update } from "../../ui/index.js";
import { publisher } from "../../upload.js";
import { appView } from "./app.js";
import { statistics } from "./statistics.js";

/** @typedef {import("../../app-state.js").App} App */
/** @typedef {import("../../types.js").Status} Status */

/** @type {import("../../pages/settings/entries.js").Options} */
const entry = { ...entryForms.app, onsaved: (name) => navigate(href("apps", name)) };

/** @param {App} app */
function places(app) {
  const port = servicePort(app);
  return port ? `The service on port ${port}` : `At ${format.list(app.places)}${app.image ? "" : `, port ${app.port}`}`;
}

async function addSample() {
  if (await saveSettings({ edits: [{ path: "app.whoami", value: { path: "/whoami", image: "traefik/whoami" } }] })) navigate(href("apps", "whoami"));
}

/** @param {App} app */
const appCard = (app) =>
  h(
    "a",
    { class: "card", href: href("apps", app.name), key: app.name },
    h(
      "div",
      { class: "card-header" },
      h("span", { class: "tile accent" }, icon("box")),
      h("div", { class: "grow" }, h("h2", null, app.name), h("p", { class: "quiet" }, places(app))),
      stateBadge(app),
    ),
    figures(currentFigures(app).slice(0, 3)),
  );

/** @param {{port: number, nodes: string[]}[]} services */
const serviceCard = (services) =>
  card(
    { title: "Services", text: "Other programs on your Pis, such as a mail server, that answer at the cluster's address.", key: "services", actions: session.isAdmin && button("Change", { small: true, href: "#/settings/general?search=service" }) },
    table({
      label: "Services",
      rows: services,
      key: (service) => service.port,
      columns: [
        { title: "Service", cell: ({ port }) => h("strong", null, `Port ${port}`) },
        { title: "State", cell: ({ nodes }) => (nodes.length > 0 ? badge(`Up on ${format.count(nodes.length, "Pi")}`, "good") : badge("Down", "bad")) },
        { title: "Answers on", cell: ({ nodes }) => format.list(nodes, 50) || "No Pi" },
      ],
    }),
  );

/** @param {import("../../ui/dom.js").Child} upload @param {Status} [status] */
function overview(upload, status) {
  const [apps, services] = [status?.apps ?? [], status?.services ?? []];
  const add = session.isAdmin && button("Add an app", { icon: "plus", onclick: () => editEntry(entry) });
  const addService = session.isAdmin && button("Add a service", { kind: "quiet", onclick: () => editEntry(entryForms.service) });
  const text = "An app is a program of yours, such as a guestbook. Bramble runs it on each Pi, and sends visitors to those that answer.";
  const hasSample = session.isAdmin && !!programDrops();
  const actions = add && [add, hasSample && button("Try a sample", { onclick: addSample })];
  const sampleText = hasSample && " The sample is traefik/whoami, which your Pis download from Docker Hub.";
  return [
    pageHeader("Apps and services", { text: "Your own programs, behind the cluster's address.", actions: [apps.length > 0 && add, addService] }),
    !status && loadingState(),
    status && apps.length === 0 && card({ key: "none" }, emptyState({ icon: "box", title: "No apps yet", text: [text, sampleText], actions })),
    apps.length > 0 && h("div", { class: "apps", key: "apps" }, grid(apps.map(appCard))),
    status && upload,
    services.length > 0 && serviceCard(services),
  ];
}

/** @param {string} name @param {string} [port] of a service */
async function removeApp(name, port) {
  if (await saveSettings({ edits: [{ path: port ? `service.${port}` : `app.${name}` }] }, { title: `Remove ${name}?`, submit: "Remove", danger: true })) navigate(href("apps"));
}

/** @param {import("../../router.js").Page} page */
export function show({ root, path: [name, tab], signal }) {
  if (!name) {
    const upload = session.isAdmin && programDrops() && keep(publisher({ isNewApp: true }, signal));
    update(root, overview(upload));
    return subscribe("status", (status) => update(root, overview(upload, status)), signal);
  }
  const back = { href: href("apps"), label: "Apps" };
  const log = tab === "log" && session.isAdmin && provided("logViewer")({ app: name, signal }).element;
  /** @type {(app: App, members: import("../../types.js").Member[]) => import("../../ui/dom.js").Child} */
  const view = log ? () => card({}, log) : tab === "statistics" ? statistics : appView(name, signal);
  const items = [
    { label: "Overview", href: href("apps", name), current: !log && tab !== "statistics" },
    { label: "Statistics", href: href("apps", name, "statistics"), current: tab === "statistics" },
    ...(session.isAdmin ? [{ label: "Log", href: href("apps", name, "log"), current: !!log }] : []),
  ];

  /** @param {Status} status */
  function render(status) {
    const app = findApp(status, name);
    if (!app) {
      const featureCards = featureAppCards(status, name, false);
      return update(root, pageHeader(name, { back }), card({}, emptyState({ icon: "search", title: "The settings have no such app" })), featureCards);
    }
    const limit = app.limit ? `. Each Pi sends a copy at most ${format.count(app.limit, "request")} at once` : "";
    const port = servicePort(app);
    const edit = button("Edit", { small: true, onclick: () => (port ? editEntry(entryForms.service, port) : editEntry(entry, name)) });
    const remove = button(port ? "Remove the service" : "Remove the app", { small: true, icon: "trash", onclick: () => removeApp(name, port) });
    const url = appURL(app);
    const actions = [stateBadge(app), url && button("Open the app", { small: true, icon: "external", href: url }), session.isAdmin && [edit, remove]];
    update(root, pageHeader(name, { back, text: places(app) + limit, actions }), tabs("Parts of the app", items), view(app, status.cluster.members));
  }

  update(root, pageHeader(name, { back }), loadingState());
  subscribe("status", render, signal);
}
