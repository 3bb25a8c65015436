// The apps' databases: their sizes, the Pis that have a copy, and what happens if one fails.
import { api } from "../../api.js";
import { href } from "../../router.js";
import { session } from "../../session.js";
import { latest, subscribe } from "../../stream.js";
import { badge, button, card, confirmDialog, emptyState, format, h, loadingState, notice, pageHeader, table, toast, update } from "../../ui/index.js";
import { enginesBox } from "./engines.js";

/** @typedef {{node: string, name: string, state: keyof typeof states, lag?: number}} Copy */
/** @typedef {{app: string, bytes?: number, home?: string, unused?: boolean}} Database */
/** @typedef {{failover?: keyof typeof failovers, copies: Copy[], databases: Database[], problem?: string, needs_engines?: boolean, can_force?: boolean}} Data */

const states = /** @type {const} */ ({
  primary: ["Primary", "good"],
  replica: ["Up to date", "good"],
  catching_up: ["Catching up", "accent"],
  down: ["Down", "bad"],
});

const failovers = {
  automatic: "Three Pis have a copy. If one fails, another takes over by itself, and no confirmed change is lost.",
  manual: "A second Pi has a copy. If the primary fails, you can take over here. With three Pis, that is automatic.",
  none: "One Pi has the only copy. With three Pis, the data survives the loss of any of them.",
};

const takeOver = () =>
  confirmDialog({
    title: "Are the other Pis off?",
    text: "One Pi carries on with its copy. Changes that only the others had are lost. If one of them still runs, there will be two databases.",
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

/** @param {Data} data */
const copyCard = ({ failover, copies, problem, can_force: canForce }) =>
  card(
    {
      title: "Copies",
      key: "copies",
      text: failover && failovers[failover],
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
    const text = "Edit an app, and choose PostgreSQL as its database. Up to three Pis then keep a copy of its data.";
    update(
      root,
      pageHeader("Databases", { text: "PostgreSQL for your apps." }),
      !status && loadingState(),
      status && !data && card({ key: "none" }, emptyState({ icon: "archive", title: "No app has a database", text, actions: button("Show the apps", { href: href("apps") }) })),
      data && !data.needs_engines && (data.problem || data.failover) && copyCard(data),
      data && databaseCard(data),
      data && session.isAdmin && engines(!!data.needs_engines),
    );
  }

  render();
  subscribe("status", render, signal);
}
