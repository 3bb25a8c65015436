import { latest } from "./stream.js";

/**
 * The address of a site. The main site gets the name by which the browser reaches the dashboard.
 * @param {string} [host] @param {string} [path]
 */
export const siteURL = (host = location.hostname, path = "/") => new URL(`http://${host}:${latest("status").http.port}${path}`).href;

/**
 * A link to the live site at `url`. Any site's draft opens at any host, so while there is one, the link first ends the preview.
 * @param {string} [url]
 */
export function liveURL(url = siteURL()) {
  const main = latest("status")?.site;
  const hasDrafts = [main, ...(main?.hosts ?? [])].flatMap((site) => site?.releases ?? []).some((release) => release.draft);
  return hasDrafts ? new URL("/.bramble/draft", url).href : url;
}
