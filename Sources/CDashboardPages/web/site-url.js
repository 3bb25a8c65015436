/**
 * The address of a site. The main site gets the name by which the browser reaches the dashboard.
 * @param {import("./types.js").Status} status @param {string} [host] @param {string} [path]
 */
export const siteURL = (status, host = location.hostname, path = "/") => new URL(`http://${host}:${status.http.port}${path}`).href;
