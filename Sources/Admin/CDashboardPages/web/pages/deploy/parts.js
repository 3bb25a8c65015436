// What the cards of several features share.
import { advice } from "../../advice.js";
import { href } from "../../router.js";
import { h, notice } from "../../ui/index.js";

/** @typedef {{site?: string, app?: string}} Target the main site if it has neither */
/** @typedef {Target & {name: string, problem?: string}} Entry */
/** @typedef {import("../../ui/layout.js").Tone} Tone */

/** The settings that name a bucket, and those that few need. */
export const bucketKeys = [
  ["bucket", "endpoint", "key_id", "secret"],
  ["prefix", "region", "addressing"],
];

/**
 * The page of a site or an app.
 * @param {Target} target
 */
export const placeOf = ({ site, app }) => (app ? href("apps", app) : site ? href("sites", "site", site) : href("sites"));

/**
 * A badge that screen readers announce when it changes. Work that is going on has the accent's tone, and a spinner.
 * @param {string} text @param {Tone} tone
 */
export const liveBadge = (text, tone) => h("span", { class: ["badge", tone], role: "status" }, tone === "accent" && h("span", { class: "spinner" }), text);

/**
 * A message of the daemon, if there is one.
 * @param {Tone} tone @param {string | undefined} text
 */
export const message = (tone, text) => text && notice(tone, h("p", null, advice(text)));
