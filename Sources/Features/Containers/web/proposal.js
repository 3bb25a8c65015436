// Proposes an image for dropped files, and saves it in the settings with one click.
import { APIError, api } from "../../api.js";
import { findApp } from "../../app-state.js";
import { entryPath, nameFrom, unusedName } from "../../pages/settings/entries.js";
import { unusedPort } from "../../pages/settings/entry-forms.js";
import { loadSettings, saveSettings } from "../../pages/settings/save.js";
import { href } from "../../router.js";
import { latest } from "../../stream.js";
import { button, h, icon, isAbort, row } from "../../ui/index.js";
import { rootOf } from "../../upload/sources.js";
import { listZip, unzipper } from "../../upload/zip.js";
import { waitForStatus } from "./card.js";

/** @typedef {import("../../extensions.js").Proposal} Proposal */
/** @typedef {import("../../ui/dom.js").Child} Child */
/** @typedef {import("../../upload/sources.js").Entry} Entry */
/** @typedef {import("../../upload/sources.js").Source} Source */
/** @typedef {{image?: string, command?: string, build?: string, port?: number}} Fields of an [[app]] */
/** @typedef {Fields & {name: string, kind: "app" | "site"}} Recipe */

/** The files whose text the node needs, and the limits of its request. */
const telling = /^(package\.json|Gemfile|requirements\.txt|Procfile|.*\.csproj|\.nvmrc|(server|app|index|main)\.(m?js|py))$/;
const [maxNames, maxText, maxBytes] = [200, 64_000, 500_000];

/**
 * The files and folders at the top, as the node will unpack them; undefined for an archive that can't be listed.
 * @param {Source} source
 */
async function topLevel({ archive, entries }) {
  const listed = archive ? /\.zip$/i.test(archive.name) && (await listZip(archive).catch(() => undefined)) : entries;
  if (!listed) return;
  const files = listed.map((entry) => ({ ...entry, path: entry.path.replace(/^\.\//, "") })).filter(({ path }) => !path.startsWith("__MACOSX/"));
  const root = rootOf(files);
  return new Map(files.map((entry) => [entry.path.slice(root.length).replace(/\/.*/s, "/"), entry]));
}

/** @param {Entry} entry */
async function textOf({ blob, size, zip }) {
  if (zip && size > 16 * maxText) return "";
  const content = zip ? await new Response(await unzipper(blob, [zip])(zip)).blob() : blob;
  return content.slice(0, maxText).text();
}

/** @param {Map<string, Entry>} top @param {AbortSignal} signal @returns {Promise<Recipe | undefined>} */
async function recognize(top, signal) {
  const chosen = [...top].sort(([a], [b]) => Number(telling.test(b)) - Number(telling.test(a))).slice(0, maxNames);
  const files = Object.fromEntries(chosen.map(([name]) => [name, ""]));
  for (const [name, entry] of chosen.filter(([name]) => telling.test(name))) {
    files[name] = await textOf(entry).catch(() => "");
    if (new Blob([JSON.stringify(files)]).size > maxBytes) files[name] = "";
  }
  return (await api.post("/api/projects/recognize", { files }, { retry: true, timeout: 10_000, signal })).recipe;
}

/** @param {string} title @param {Child} text @param {() => void} cancel @param {Child} [action] */
const question = (title, text, cancel, action) => [
  h("span", { class: "tile large accent" }, icon("box")),
  h("p", { class: "state-title" }, title),
  h("p", { class: "quiet", role: "alert" }, text),
  row(action, button("Cancel", { onclick: cancel })),
];

/**
 * A proposal whose button saves the settings of an app, and then publishes the files.
 * @param {string} title @param {Child} text @param {string} label @param {string} app @param {Fields} fields
 * @param {boolean} [isNew] @returns {Proposal}
 */
const offer = (title, text, label, app, { image, command, build, port }, isNew) => ({ publish, cancel }) => {
  async function onclick() {
    const path = entryPath("app", app);
    const fields = Object.entries({ image, command, build }).filter(([, value]) => value);
    // An edit of the whole entry would replace an app that was added meanwhile.
    if (isNew && findApp(latest("status"), app)) throw new Error(`There is now an app called ${app}. Drop your files again.`);
    const edits = isNew
      ? [{ path, value: { path: `/${app}`, strip: true, ...Object.fromEntries(fields), port: image ? port : unusedPort(await loadSettings(), 8000) } }]
      : [...fields.map(([key, value]) => ({ path: `${path}.${key}`, value })), { path: `${path}.port`, value: port }];
    if (!(await saveSettings({ edits }))) return;
    // The node checks an upload against its status.
    await waitForStatus((status) => findApp(status, app) && findApp(status, app)?.image === image, 5);
    publish(app);
  }
  return question(title, text, cancel, button(label, { kind: "primary", onclick }));
};

/**
 * A name that no app has, neither as its name nor as its path.
 * @param {Source} source
 */
function newName({ name, folder }) {
  /** @type {import("../../app-state.js").App[]} */
  const apps = latest("status").apps ?? [];
  const taken = apps.flatMap((app) => [app.name, ...app.places.map((place) => place.replace(/^\/|\/$/g, ""))]);
  const wanted = nameFrom(folder || name.replace(/(\.\w+)?( and more)?$/, "")) ?? "app";
  // Names such as service-5432 belong to services.
  return unusedName(/^service(-\d+)?$/.test(wanted) ? "app" : wanted, taken.map((name) => ({ name })));
}

/** @type {import("../../extensions.js").ProgramDrops["propose"]} */
export const propose = async (source, app, signal) => {
  if (findApp(latest("status"), app)?.image) return;
  const top = await topLevel(source);
  const needsImage = top && !top.has("run");
  // An app that exists gets the files in any case, and the node says what they lack.
  const recipe = needsImage ? await recognize(top, signal).catch((error) => (app && !isAbort(error) ? undefined : Promise.reject(error))) : undefined;
  if (recipe?.kind === "site") {
    const text = "It's a site, not an app. Put it into a repository, and follow that on the Sites page. Bramble then builds it with each push.";
    return ({ cancel }) => question(`This looks like ${recipe.name}`, text, cancel, button("Follow a repository", { kind: "primary", href: href("sites") }));
  }
  const name = app ?? newName(source);
  const [label, place] = app ? ["Run it", ""] : ["Add and run it", ` Visitors will find it at /${name}.`];
  if (recipe) {
    const { image, command, build } = recipe;
    const text = ["Bramble can run it in the image ", h("code", null, image), command && [" with ", h("code", null, command)], ".", build && [" First it runs ", h("code", null, build), "."], place];
    return offer(`This looks like ${recipe.name}`, text, label, name, recipe, !app);
  }
  if (app) return;
  if (!needsImage) return offer(`Add “${source.name}” as an app?`, `Bramble runs it on each Pi.${place}`, label, name, {}, true);
  const text = "Add a program called run that starts it. Or click “Add an app”, enter an image and a command, and drop the files on the app's page.";
  return ({ cancel }) => question("Bramble doesn't know how to run this", text, cancel);
};

/** @type {import("../../extensions.js").ProgramDrops["remedy"]} */
export const remedy = (error, app) => {
  if (!(error instanceof APIError && error.status === 422 && error.message.includes('image = "file"'))) return;
  return offer("This is a container image", "Bramble can run it as this app. The port then comes from the image.", "Run this image", app, { image: "file" });
};
