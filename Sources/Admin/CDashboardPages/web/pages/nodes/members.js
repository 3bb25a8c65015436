// Facts about a member, from the status.

/** @typedef {import("../../types.js").Member} Member */

/** @param {Member} member */
export const isRunning = (member) => member.state === "alive" || member.state === "suspect";

/**
 * Whether visitors can get the site from it.
 * @param {Member} member
 */
export const isServing = (member) => member.state === "alive" && member.serving && !member.draining;

/**
 * The address as in a URL, without a port.
 * @param {Member} member
 */
export const hostOf = (member) => member.address.replace(/:\d+$/, "");

/**
 * The URL of the dashboard at the member's own address.
 * @param {Member} member
 */
export const dashboardOf = (member) => `${location.protocol}//${hostOf(member)}:${location.port}/`;
