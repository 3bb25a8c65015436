// One site: what is live, the box that publishes, its drafts and its releases.
import { advice } from "../../advice.js";
import { api } from "../../api.js";
import { extensions } from "../../extensions.js";
import { href, navigate } from "../../router.js";
import { session } from "../../session.js";
import { liveURL, siteURL } from "../../site-url.js";
import { latest, subscribe } from "../../stream.js";
import { button, card, confirmDialog, emptyState, facts, format, h, keep, notice, row, toast, update } from "../../ui/index.js";
import { nodeChips, previewURL, releasesOf } from "../../upload/progress.js";
import { publisher } from "../../upload.js";
import { link } from "../guides/steps.js";
import { saveSettings } from "../settings/save.js";
import { showChanges } from "./changes.js";
import { downloadButton, makeLiveButton, originOf, releaseName, releaseTable, removeButton } from "./releases.js";

/** @typedef {import("../../upload/progress.js").Release} Release */

/**
 * Drops the command that `adviceButton` replaces.
 * @param {string} message
 */
const withoutCommand = (message) =>
  message.replace(/add the names? with `[^`]* https\.names [^`]*`/, "get the certificate").replace(/ Add the names? with `[^`]* dns\.names [^`]*`\./, "");

/**
 * A button that runs the command in a message of `SiteNameAdvice`, if there is one.
 * @param {string} message
 */
function adviceButton(message) {
  const [, path, list] = /config set ((?:dns|https)\.names) '(\[.*\])'`/.exec(message) ?? [];
  if (!path) return null;
  const value = JSON.parse(list);
  const terms = link("the terms of Let's Encrypt", "https://letsencrypt.org/repository/");
  const [label, text] =
    path === "dns.names"
      ? ["Add the DNS record", `Bramble will point ${format.list(value)} to your home.`]
      : ["Get the certificate", [`It's for ${format.list(value)}. By asking for it, you accept `, terms, ", or those of the issuer that you chose."]];
  const action = () => saveSettings({ edits: [{ path, value }] });
  return row(button(label, { small: true, onclick: () => confirmDialog({ title: `${label}?`, text, confirm: label, action }) }));
}

/** @param {string | undefined} site @param {Release | undefined} live @param {Record<string, any>} main the main site's status */
function liveCard(site, live, main) {
  const open = button("Open", { href: liveURL(siteURL(site)), icon: "external", label: `Open ${site ?? "the main site"}` });
  const pairs = live ?? (!site && main.release && main);
  if (!pairs) {
    const text = site ? `Until you publish, visitors of ${site} get the main site. The name must lead to your cluster.` : "";
    return card({ key: "live" }, emptyState({ icon: "globe", title: "Nothing is published yet", text }));
  }
  return card(
    { key: "live", icon: "globe", title: live ? `${releaseName(live)} is live` : "Nothing is published yet", text: `At ${site ?? location.hostname}`, actions: open },
    facts([
      !!live?.time && ["Published", format.since(live.time)],
      ["From", originOf(live)],
      ["Size", `${format.count(pairs.files, "file")}, ${format.bytes(pairs.bytes)}`],
    ]),
    live && nodeChips(live, "is away"),
    main.hosts?.find((/** @type {{name: string}} */ { name }) => name === site)?.advice?.map((/** @type {string} */ text) => notice("accent", h("p", null, advice(session.isAdmin ? withoutCommand(text) : text)), session.isAdmin && adviceButton(text))),
  );
}

/** @param {string} site */
function removeSite(site) {
  async function action() {
    toast(format.sentence((await api.delete(`/api/sites/${encodeURIComponent(site)}`)).message));
    navigate(href("sites"));
  }
  const text = "All its releases are deleted from every Pi, and its visitors get the main site. You can't undo this.";
  return confirmDialog({ title: `Remove ${site}?`, text, confirm: "Remove", danger: true, action });
}

/**
 * Returns an element that keeps itself up to date.
 * @param {string | undefined} site a host; none for the main site @param {AbortSignal} signal
 */
export function siteView(site, signal) {
  const element = keep(h("div", { class: "stack" }));
  const isAdmin = session.isAdmin;
  const upload = isAdmin && keep(publisher({ site, allowsDraft: true }, signal));
  /**
   * The drafts' URLs by their IDs; empty while one is fetched. They are secrets, so the status doesn't have them.
   * @type {Map<string, string>}
   */
  const previews = new Map();

  /** @param {Release} draft @param {string} [name] */
  function previewButton(draft, name = releaseName(draft)) {
    const id = draft.release;
    if (!previews.has(id)) {
      previews.set(id, "");
      api.get(`/api/site/releases/${id}/preview`, { query: { site }, signal }).then(
        ({ url }) => previews.set(id, previewURL(url)) && render(),
        () => previews.delete(id),
      );
    }
    const url = previews.get(id);
    return button("Preview", { href: url, disabled: !url, icon: "eye", small: true, label: `Preview ${name}` });
  }

  function render() {
    const status = latest("status");
    const all = releasesOf(status, { site });
    const live = all.find((release) => release.current);
    const drafts = all.filter((release) => release.draft);
    const releases = all.filter((release) => !release.draft);
    // A draft that is published again gets a new URL.
    for (const id of previews.keys()) if (!drafts.some((draft) => draft.release === id)) previews.delete(id);

    /** @param {Release} release */
    function actions(release) {
      const other = release.draft ? live : (releases[releases.indexOf(release) + 1] ?? (release === live ? undefined : live));
      const isLive = release.release === live?.release;
      const label = `What changed in ${releaseName(release)}`;
      return [
        release.draft && previewButton(release),
        !isLive && makeLiveButton(release, { site }),
        other && button("What changed", { small: true, label, onclick: () => void showChanges(site, release, other, all) }),
        downloadButton(release, site),
        removeButton(release, site, isLive),
      ];
    }

    /** @type {import("../../extensions.js").PreviewButtons} */
    const previewButtons = (release, name) => drafts.filter((draft) => draft.release === release).map((draft) => previewButton(draft, name));

    const featureCards = extensions.map(({ siteCards }) => siteCards?.(status, site, previewButtons));
    update(
      element,
      h("div", { class: "pair", key: "top" }, liveCard(site, live, status.site), upload),
      featureCards.map((cards) => cards?.above),
      drafts.length > 0 &&
        card({ key: "drafts", title: "Drafts", text: "Only those who have its address see a draft." }, releaseTable("Drafts", drafts, isAdmin && actions)),
      releases.length > 0 &&
        card({ key: "releases", title: "Releases", text: `The last ${site ? "four" : "ten"} stay on every Pi, so you can go back at once.` }, releaseTable("Releases", releases, isAdmin && actions)),
      featureCards.map((cards) => cards?.below),
      isAdmin && site && all.length > 0 && button("Remove this site", { icon: "trash", onclick: () => removeSite(site) }),
    );
  }

  subscribe("status", render, signal);
  return element;
}
