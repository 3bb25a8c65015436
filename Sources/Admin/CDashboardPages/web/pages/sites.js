// Sites: a tab for the main site, one for each host that has its own, and the visits.
import { api } from "../api.js";
import { bookmarkHint } from "../bookmark.js";
import { statusLists } from "../extensions.js";
import { href, navigate } from "../router.js";
import { session } from "../session.js";
import { subscribe } from "../stream.js";
import { button, field, formDialog, loadingState, pageHeader, tabs, update } from "../ui/index.js";
import { placeOf } from "./deploy/parts.js";
import { siteView } from "./sites/site.js";
import { visitsView } from "./sites/visits.js";

function addSite() {
  /** @param {import("../ui/form.js").Values} values */
  async function onsubmit(values) {
    const site = values.site.replace(/\p{Cf}/gu, "").trim().toLowerCase().replace(/^https?:\/\/|\.?\/?$/g, "");
    // The node decides what a valid name is.
    await api.get("/api/site/releases", { query: { site: site || "." } }).catch((error) => {
      throw error.status === 400 ? new Error("Write the name of a host, such as blog.example.org.") : error;
    });
    navigate(href("sites", "site", site));
  }
  const hint = "Visitors who come with this name get the new site. All others still get the main site.";
  return formDialog(
    { title: "Add a site", submit: "Continue", onsubmit },
    field("Where should visitors find it?", { name: "site", required: true, maxlength: 253, placeholder: "blog.example.org", inputmode: "url", hint }),
  );
}

/**
 * Goes on to the page that has an entry of a feature's list. Messages know only its name, or not even that.
 * @param {import("./deploy/parts.js").Entry[]} entries @param {string} [name]
 */
function redirect(entries = [], name) {
  location.replace(placeOf(entries.find((entry) => entry.name === name) ?? entries.find((entry) => entry.problem) ?? entries[0] ?? {}));
}

/** @param {import("../router.js").Page} page */
export function show({ root, path, signal }) {
  if (statusLists().includes(path[0])) {
    update(root, pageHeader("Sites"), loadingState());
    return subscribe("status", (status) => redirect(status[path[0]], path[1]), signal);
  }
  const isVisits = path[0] === "visits";
  const site = path[0] === "site" ? path[1] : undefined;
  const content = isVisits ? visitsView(signal) : siteView(site, signal);
  const header = () =>
    pageHeader("Sites", {
      text: "Each Pi has a copy of all your files.",
      actions: session.isAdmin && button("Add a site", { icon: "plus", onclick: addSite }),
    });

  /** @param {import("../types.js").Status} status */
  function render(status) {
    /** @type {Set<string>} */
    const hosts = new Set(status.site.hosts?.map((/** @type {{name: string}} */ host) => host.name));
    for (const entry of [{ site }, ...statusLists().flatMap((key) => status[key] ?? [])]) if (entry.site) hosts.add(entry.site);
    const items = [
      { label: "Main site", href: href("sites"), current: !isVisits && !site },
      ...[...hosts].sort().map((name) => ({ label: name, href: href("sites", "site", name), current: name === site })),
      { label: "Visits", href: href("sites", "visits"), current: isVisits },
    ];
    update(root, header(), tabs("Sites and visits", items), !isVisits && !site && status.site.number === undefined && bookmarkHint(), content);
  }

  update(root, header(), loadingState());
  subscribe("status", render, signal);
}
