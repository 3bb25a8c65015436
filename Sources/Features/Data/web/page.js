// The apps' databases and folders: their sizes, the Pis that have a copy, and what happens if one fails.
import { api } from "../../api.js";
import { href } from "../../router.js";
import { session } from "../../session.js";
import { latest, subscribe } from "../../stream.js";
import { badge, button, card, confirmDialog, emptyState, format, h, loadingState, notice, pageHeader, row, table, toast, update } from "../../ui/index.js";
import { enginesBox } from "./engines.js";
import { downloadButton, remove } from "./folder.js";

/** @typedef {{node: string, name: string, state: keyof typeof states, lag?: number}} Copy */
/** @typedef {import("./folder.js").Folder} Folder */
/** @typedef {{app: string, bytes?: number, home?: string, unused?: boolean}} Database */
/** @typedef {{note?: string, copies: Copy[], databases: Database[], folders?: Folder[], problem?: string, needs_engines?: boolean, can_force?: boolean}} Data */

const states = /** @type {const} */ ({
  primary: ["Primary", "good"],
  replica: ["Up to date", "good"],
  catching_up: ["Catching up", "accent"],
  down: ["Down", "bad"],
});

const takeOver = () =>
  confirmDialog({
    title: "Are the other Pis off?",
    text: "One Pi carries on with its copy. Changes that only the others had are lost. If one of them still runs, the data will exist twice.",
    confirm: "They're off, take over",
    danger: true,
    action: () => api.post("/api/database/force").then(() => toast("A Pi takes over with its copy.", "accent")),
  });

/** @param {Database} database */
const place = ({ home, unused, bytes }) => (home ? `In the home ${home}` : unused ? "No app uses it" : bytes === undefined ? "Not made yet" : "In use");

/** @param {Data} data */
const databaseCard = ({ databases }) =>
  card(
    { title: "Databases", key: "databases" },
    table({
      label: "Databases",
      rows: databases,
      key: ({ app, unused }) => `${app} ${unused}`,
      columns: [
        { title: "App", cell: ({ app, unused }) => (unused ? app : h("a", { href: href("apps", app) }, app)) },
        { title: "State", cell: place },
        { title: "Size", cell: ({ bytes }) => (bytes === undefined ? "–" : format.bytes(bytes)) },
      ],
    }),
  );

/** @param {Folder} folder */
const owner = ({ home, unused, copies }) => (home ? `In the home ${home}` : unused ? "No app uses it" : (copies.find(({ state }) => state === "owner")?.name ?? "No Pi"));

/** @param {Folder[]} folders */
const folderCard = (folders) =>
  card(
    { title: "Folders that follow", key: "folders" },
    table({
      label: "Folders",
      rows: folders,
      key: ({ app, unused }) => `${app} ${unused}`,
      columns: [
        { title: "App", cell: ({ app, unused }) => (unused ? app : h("a", { href: href("apps", app) }, app)) },
        { title: "Runs on", cell: owner },
        { title: "Size", cell: ({ bytes }) => (bytes === undefined ? "–" : format.bytes(bytes)) },
        { title: "", cell: ({ app, unused }) => unused && session.isAdmin && row(downloadButton(app), button("Delete", { small: true, onclick: () => remove(app) })) },
      ],
    }),
  );

/** @param {Data} data */
const copyCard = ({ note, copies, problem, can_force: canForce }) =>
  card(
    {
      title: "Copies",
      key: "copies",
      text: note,
      actions: canForce && session.isAdmin && button("Take over", { kind: "primary", icon: "swap", onclick: takeOver }),
    },
    // A lasting problem is a condition, which the frame shows.
    problem && !canForce && notice("neutral", problem),
    copies.length > 0 &&
      table({
        label: "Copies",
        rows: copies,
        key: ({ node }) => node,
        columns: [
          { title: "Pi", cell: ({ name }) => h("strong", null, name) },
          { title: "State", cell: ({ state }) => badge(states[state][0], states[state][1]) },
          { title: "Behind by", cell: ({ lag }) => (lag === undefined ? "–" : format.bytes(lag)) },
        ],
      }),
  );

/** @param {import("../../router.js").Page} page */
export function show({ root, signal }) {
  const engines = enginesBox(render, signal);

  function render() {
    const status = latest("status");
    /** @type {Data | undefined} */
    const data = status?.data;
    const text = "Edit an app, and choose PostgreSQL as its database, or let its folder follow it. Up to three Pis then keep a copy of its data.";
    update(
      root,
      pageHeader("Data", { text: "Databases and folders that survive the loss of a Pi." }),
      !status && loadingState(),
      status && !data && card({ key: "none" }, emptyState({ icon: "archive", title: "No app has such data", text, actions: button("Show the apps", { href: href("apps") }) })),
      data && !data.needs_engines && (data.problem || data.copies.length > 0) && copyCard(data),
      data && data.databases.length > 0 && databaseCard(data),
      data?.folders && folderCard(data.folders),
      data && session.isAdmin && engines(!!data.needs_engines),
    );
  }

  render();
  subscribe("status", render, signal);
}
