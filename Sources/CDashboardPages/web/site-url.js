/**
 * The address of the main site, under the name by which the browser reaches the dashboard.
 * @param {import("./types.js").Status} status
 */
export const siteURL = (status) => new URL(`http://${location.hostname}:${status.http.port}/`).href;
