// The card of the repository or bucket that a site or an app follows.
import { api } from "../../api.js";
import { findApp, servicePort } from "../../app-state.js";
import { isReported } from "../../conditions/state.js";
import { bucketKeys, liveBadge, message } from "../../pages/deploy/parts.js";
import { editEntry, removeEntryButton, unusedName } from "../../pages/settings/entries.js";
import { commitLine } from "../../pages/sites/releases.js";
import { session } from "../../session.js";
import { latest } from "../../stream.js";
import { button, card, facts, format, h, notice, row, toast } from "../../ui/index.js";
import { pathOf, showKey, showLog, showWebhook, trustHost } from "./dialogs.js";

/** @typedef {import("../../pages/deploy/parts.js").Target} Target */
/** @typedef {import("../../ui/dom.js").Child} Child */
/** @typedef {"waiting" | "building" | "live" | "replaced" | "failed" | "unreachable"} State */
/** @typedef {{id: string, subject: string, time?: number}} Commit */
/** @typedef {{branch: string, state: State, commit: string, release?: string}} Preview */
/**
 * @typedef {import("../../pages/deploy/parts.js").Entry & {
 *   address: string, branch?: string, hugo_version?: string, state: State, commit?: Commit, published?: Commit, webhook?: string, previews?: Preview[],
 *   remedy?: {action: "key" | "trust" | "force", address?: string}, warnings?: string[],
 * }} Source
 */

/** @type {Record<State, [string, import("../../pages/deploy/parts.js").Tone]>} */
const states = {
  waiting: ["Waiting", "neutral"],
  building: ["Building", "accent"],
  live: ["Up to date", "good"],
  replaced: ["On hold", "warn"],
  failed: ["Failed", "bad"],
  unreachable: ["Can't be read", "bad"],
};
/** @type {Partial<typeof states>} */
const previewStates = { live: ["Ready", "good"], replaced: ["No draft", "neutral"] };
/** @type {import("../../pages/settings/questions.js").Questions} */
const questions = {
  repository: ["Where is the repository?", "Paste its address from your browser.", "github.com/you/blog"],
  token: ["Access token, if it is private", "Or give its SSH address above, and you get a deploy key."],
  branch: ["Branch", "The branch that visitors see.", "Automatic"],
  build: ["Build command", "Such as `hugo --minify`. Plain files need none."],
  image: ["Image for the build", "The build command runs in it, such as `node:22`."],
  folder: ["Folder to publish", "The one that the build makes, or one in the repository."],
  hugo_version: ["Hugo version", "Such as `0.150.0`, which is downloaded once. Type `installed` to use the Hugo that is already on the Pi.", "Automatic"],
  previews: ["Branches to preview", "They become drafts. `*` stands for all."],
  interval: ["Look for changes every", "Such as `30s` or `5min`."],
  webhook_secret: ["Secret of its webhook", "Optional. At least 16 characters without spaces, which you also enter at your git host. The button Webhook can make one later."],
  time_limit: ["Time limit of a build", "A build that takes longer is stopped."],
};

/** @param {string} address */
const isSSH = (address) => /(^|\s)(ssh:\/\/|[^\s/]+@[^\s/]+:|[^\s/:]+:(?!\/\/|\d+\/))/.test(address);

/** @param {import("../../types.js").Status} status @param {Target} target @returns {Source | undefined} */
const findSource = (status, { site, app }) => status.sources?.find((/** @type {Source} */ source) => source.site === site && source.app === app);

/** @param {Target} target @param {boolean} isBucket @returns {import("../../pages/settings/entries.js").Options} */
function entry({ site, app }, isBucket) {
  const name = unusedName(app ?? site?.replace(/[^a-z0-9]+/g, "-").slice(0, 44) ?? "main-site", latest("status").sources);
  const common = { section: "source", noun: "source", questions, initial: { name, site, app } };
  if (isBucket) {
    const text = "Another program fills the bucket, and the cluster publishes what is in it.";
    return { ...common, title: "Follow a bucket", text, keys: [[...bucketKeys[0], "marker"], [...bucketKeys[1], "interval"]] };
  }
  return {
    ...common,
    title: "Follow a repository",
    text: app ? undefined : "Bramble finds its default branch, and builds it if it has a Hugo, Jekyll or npm site, or a netlify.toml.",
    keys: [["repository", "token"], ["branch", "build", "image", "folder", ...(app ? [] : ["hugo_version", "previews"]), "interval", "webhook_secret", "time_limit"]],
  };
}

/** @param {Target} target */
function invitation(target) {
  /** @param {string} name @param {Record<string, any>} values */
  const onsaved = (name, { repository }) => repository && isSSH(repository.trim()) && showKey(name);
  const actions = [
    button("Follow a repository", { onclick: () => editEntry({ ...entry(target, false), onsaved }) }),
    button("Follow a bucket", { kind: "quiet", onclick: () => editEntry(entry(target, true)) }),
  ];
  return card({ key: "no source", icon: "branch", title: "Publish with each push", text: "The cluster fetches each new commit, builds it and publishes it. You open no port.", actions });
}

/** @param {string} name @param {boolean} [force] */
async function deploy(name, force) {
  await api.post(`${pathOf(name)}/deploy`, undefined, { query: { force } });
  toast("The deployment has started.");
}

/**
 * The buttons for the deploy key and for the remedy of a problem. The remedy's address may be that of a submodule.
 * @param {Source} source
 */
function fixes({ name, address, remedy }) {
  const needsKey = remedy?.action === "key";
  return [
    remedy?.action === "trust" && button("Trust the new host key", { small: true, onclick: () => trustHost(name, remedy.address ?? address) }),
    remedy?.action === "force" && button("Publish anyway", { small: true, onclick: () => deploy(name, true) }),
    (needsKey || isSSH(address)) && button("Deploy key", { small: true, icon: "key", onclick: () => void showKey(name, needsKey ? remedy.address : undefined) }),
  ];
}

/** @param {Commit} commit */
const describe = ({ id, subject, time }) => [commitLine(id, subject), time && h("span", { class: "quiet nowrap", title: format.dateTime(time) }, ` · ${format.since(time)}`)];

/** @param {string} name @param {Preview} preview @param {Child} actions */
const previewItem = (name, { branch, state, commit }, actions) =>
  h(
    "li",
    { key: branch },
    row(
      h("div", { class: "grow row" }, h("strong", null, h("bdi", null, branch)), commitLine(commit), liveBadge(...(previewStates[state] ?? states[state]))),
      session.isAdmin && [state === "failed" && button("Log", { small: true, label: `Log of ${branch}`, onclick: () => void showLog(name, true) }), actions],
    ),
  );

/**
 * The card, or for the admin an invitation to add a source.
 * @param {import("../../types.js").Status} status @param {Target} target @param {(preview: Preview) => Child} [previewActions]
 */
function sourceCard(status, target, previewActions) {
  const source = findSource(status, target);
  if (!source) return session.isAdmin && invitation(target);
  const { name, address, branch, state, commit, published, problem, previews } = source;
  const isBucket = address.startsWith("s3://");
  const noun = isBucket ? "version" : "commit";
  return card(
    {
      key: "source",
      class: "source",
      icon: isBucket ? "bucket" : "branch",
      title: [isBucket ? "Follows a bucket " : "Follows a repository ", liveBadge(...states[state])],
      text: [h("code", null, address), branch && [", branch ", h("code", null, branch)]],
    },
    !isReported("source", name) && message("bad", problem),
    source.warnings?.map((text) => message("warn", text)),
    state === "replaced" && notice("warn", `Another release was made live. It stays until the next ${noun}, or until you deploy.`),
    facts([
      commit && commit.id !== published?.id && [state === "building" ? "Building" : `Latest ${noun}`, describe(commit)],
      ["Published", published ? describe(published) : "Nothing yet"],
      source.hugo_version && ["Built with", `Hugo ${source.hugo_version}`],
      [isBucket ? "Finds changes" : "Finds new commits", source.webhook ? "By its webhook, and by polling" : "By polling"],
    ]),
    session.isAdmin &&
      h(
        "div",
        { class: "row", key: "buttons" },
        button("Deploy now", { icon: "play", kind: "primary", small: true, onclick: () => deploy(name) }),
        fixes(source),
        button("Build log", { icon: "terminal", small: true, onclick: () => void showLog(name) }),
        button("Webhook", { icon: "bolt", small: true, onclick: () => void showWebhook(name, isBucket) }),
        button("Edit", { small: true, icon: "edit", label: `Edit ${name}`, onclick: () => editEntry(entry(target, isBucket), name) }),
        removeEntryButton("source", name, "The cluster stops following it. The published releases stay."),
      ),
    previews && [h("h3", { key: "previews" }, "Previews of other branches"), h("ul", { class: "plain-list items" }, previews.map((preview) => previewItem(name, preview, previewActions?.(preview))))],
  );
}

/** @type {import("../../extensions.js").Extension["siteCards"]} */
export const siteCards = (status, site, previewButtons) => ({ above: sourceCard(status, { site }, ({ release, branch }) => previewButtons(release, branch)) });

/** @type {import("../../extensions.js").Extension["appCards"]} */
export const appCards = (status, app, exists) => ((exists && !servicePort(findApp(status, app))) || findSource(status, { app })) && sourceCard(status, { app });
