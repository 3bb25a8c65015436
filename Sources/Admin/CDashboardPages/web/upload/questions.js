// The questions that the box asks before it publishes.
import { servicePort } from "../app-state.js";
import { button, field, form, format, h, icon, row } from "../ui/index.js";

/** @typedef {import("./transfer.js").Target} Target */
/** @typedef {{name: string, target: Target, answer: (choice: Target) => void, cancel: () => void}} Context */

/** A page in one of these folders starts a whole site. Any other folder may be a section of the live one. */
const builtSite = /(^|\/)(dist|build|out|_?site|public|public_html|www)\//;

/** @param {string} title @param {string} text @param {Target} target */
const heading = (title, text, { draft }) => [
  h("span", { class: "tile large warn" }, icon("warning")),
  h("p", { class: "state-title" }, title),
  h("p", { class: "quiet", role: "alert" }, text.replace(" Nothing is published yet.", ""), draft ? " This only makes a draft. Your live site stays as it is." : " Nothing is published yet."),
];

/**
 * The title and the text of an app's empty box.
 * @param {import("../app-state.js").App | undefined} app
 */
export function programInvitation(app) {
  if (!app?.image) return ["Drop your program here", "A folder or an archive, with a program called run in it. For Node.js, Python and others, Bramble proposes an image."];
  if (app.image === "file" || servicePort(app)) return ["Drop an image here", "A file from docker save, or an OCI archive."];
  return ["Drop your files here", `A folder or a file to run in ${app.image}. A ready-made image needs none.`];
}

/** @param {Target} target @param {string} page relative to the folder that was chosen before */
const pathOf = (target, page) => (target.startPage ?? "").replace(/[^/]*$/, "") + page;

/**
 * A button for each page that the node takes for the start page.
 * @param {string[]} pages @param {Context} context @param {Target} [choice]
 */
export const offers = (pages, { target, answer }, choice) =>
  pages.map((page, index) => {
    const folder = /^(.+)\/index\.html?$/.exec(page)?.[1];
    const onclick = () => answer({ ...choice, startPage: pathOf(target, page) });
    return button(folder ? `Publish “${folder}”` : `Use “${page}” as the start page`, { kind: index === 0 ? "primary" : undefined, onclick });
  });

/** @param {Error} error @param {Context} context */
export function serverCodeQuestion({ message }, { target, answer, cancel }) {
  return [
    heading("Leave out the server code?", message, target),
    row(
      // With `ask`, the node would take the omitted files for a sign of a partial upload.
      button("Leave these files out", { kind: "primary", onclick: () => answer({ ask: false, serverCode: "omit" }) }),
      button("Publish them as text", { onclick: () => answer({ serverCode: "publish" }) }),
      button("Cancel", { onclick: cancel }),
    ),
  ];
}

/** @param {Error} error @param {Context} context */
export const passwordQuestion = ({ message }, { target, answer, cancel }) => [
  heading("Publish without this password?", message, target),
  row(button("Cancel", { kind: "primary", onclick: cancel }), button("Publish anyway", { onclick: () => answer({ checksPasswords: false }) })),
];

/**
 * Asks about files that lack some of the live site's.
 * @param {{message: string, folder?: string, startPages?: string[]}} error @param {Context} context
 */
export function partialQuestion({ message, folder, startPages = [] }, context) {
  const { target, answer } = context;
  const name = /^(.+)\//.exec(target.startPage ?? "")?.[1] ?? context.name;
  const site = target.draft ? "a draft of your site" : "your site";
  const cancel = button("Cancel", { onclick: context.cancel });
  const other = button("Other choices", { onclick: () => answer({ skipsOffer: true }) });
  const page = startPages.length === 1 && !startPages[0].includes("/") ? startPages[0] : undefined;
  if (!page && startPages.length > 0 && !target.skipsOffer) {
    const isBuilt = builtSite.test(startPages[0]);
    const text = `Its start page is ${startPages[0]}.${isBuilt ? ` It replaces all files in ${site}.` : ""}`;
    return [heading(`There is a site inside “${name}”`, text, target), row(...offers(startPages, context, { ask: !isBuilt }), other, cancel)];
  }

  const startPage = page ? pathOf(target, page) : target.startPage;
  const [, count, list] = /remove ([\d,]+) files?: (.*)\. Nothing/.exec(message) ?? [];
  const names = list?.split(/, | and /) ?? [];
  const lost = names.filter((path) => path !== "index.html");
  let text = message;
  // The node counts index.html as removed, but the page takes its place.
  if (page && lost.length < names.length) {
    text = lost.length > 0 ? `Replacing the site would remove ${format.count(Number(count.replaceAll(",", "")) - 1, "file")}: ${format.list(lost)}.` : "";
  }
  if (/ _(headers|redirects)\b/.test(text)) text += " Passwords and other rules from an earlier netlify.toml are in _headers and _redirects.";
  const isWholeSite = !target.skipsOffer && message.includes("changes your start page") && builtSite.test(`${name}/index.html`);
  const replace = button("Replace the site", { kind: isWholeSite ? "primary" : undefined, onclick: () => answer({ ask: false, force: true, startPage }) });
  if (isWholeSite) return [heading(`Replace ${site} with “${name}”?`, text, target), row(replace, other, cancel)];
  /** @param {"primary"} [kind] */
  const use = (kind) => button("Use as the start page", { kind, onclick: () => answer({ ask: false, addTo: "/", startPage }) });
  const isOnlyPage = list && !lost.some((path) => /(?<!^404)\.html?$|^\d+ more$/i.test(path));
  if (page && !target.skipsOffer && (isOnlyPage || /^index\.html?$/i.test(page))) {
    return [heading(`Use “${page}” as the start page of ${site}?`, `All other files stay. ${text}`, target), row(use("primary"), text && replace, other, cancel)];
  }
  if (page) text += ` If you add “${page}”, your start page stays. Otherwise it becomes the start page.`;
  return [
    heading(`Add “${name}” to ${site}, or replace the site${target.draft ? " in the draft" : ""}?`, text, target),
    form(
      { submit: "Add to the site", actions: [page && use(), replace, cancel], onsubmit: ({ into }) => answer({ ask: false, addTo: into || "/" }) },
      field("Add to the folder", { name: "into", value: folder, hint: "/ is the top. Files with the same name are updated, and all others stay." }),
    ),
  ];
}
