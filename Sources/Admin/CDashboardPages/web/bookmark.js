import { h, notice } from "./ui/index.js";

/** For the pages that publish the first site, which removes the welcome page's link to the dashboard. */
export const bookmarkHint = () =>
  notice("accent", h("strong", null, "Bookmark this dashboard: "), h("a", { href: "/" }, location.origin), ". Your site replaces the welcome page, and with it the button that leads here.");
