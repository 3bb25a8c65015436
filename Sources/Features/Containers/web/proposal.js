// Proposes an image for dropped files, and saves it in the settings with one click.
import { APIError } from "../../api.js";
import { findApp } from "../../app-state.js";
import { entryPath, nameFrom, unusedName } from "../../pages/settings/entries.js";
import { unusedPort } from "../../pages/settings/entry-forms.js";
import { loadSettings, saveSettings } from "../../pages/settings/save.js";
import { href } from "../../router.js";
import { latest } from "../../stream.js";
import { button, h, isAbort } from "../../ui/index.js";
import { waitForStatus } from "./card.js";
import { filesOf, question, recognize } from "./project.js";

/** @typedef {import("../../extensions.js").Proposal} Proposal */
/** @typedef {import("../../ui/dom.js").Child} Child */
/** @typedef {import("../../upload/sources.js").Source} Source */
/** @typedef {{image?: string, command?: string, build?: string, port?: number}} Fields of an [[app]] */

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
  const files = await filesOf(source);
  const needsImage = files && !files.some(({ path }) => path === "run");
  // An app that exists gets the files in any case, and the node says what they lack.
  const { recipe } = (needsImage && (await recognize(files, signal).catch((error) => (app && !isAbort(error) ? undefined : Promise.reject(error))))) || {};
  if (recipe?.kind === "site") {
    const text = "It's a site, not an app. Drop it on the Sites page, and Bramble builds it.";
    return ({ cancel }) => question(`This looks like ${recipe.name}`, text, cancel, button("Go to Sites", { kind: "primary", href: href("sites") }));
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
