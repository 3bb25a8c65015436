// The frame around the pages: navigation, the page's conditions, the state of the connection, the theme and signing out.
import { api } from "./api.js";
import { pageConditions } from "./conditions/list.js";
import { dashboardOf } from "./pages/nodes/members.js";
import { href, pages, startRouter } from "./router.js";
import { session } from "./session.js";
import { latest, subscribe } from "./stream.js";
import { otherTheme, prefersDark, switchTheme } from "./theme.js";
import { announce, badge, button, h, icon, keep, notice, toast, update } from "./ui/index.js";

/** A takeover is over long before this, and needs no banner. */
const bannerDelayMilliseconds = 4000;

async function signOut() {
  const isRevoked = await api.delete("/api/session", { timeout: 3000 }).then(() => true, () => false);
  session.set(null);
  if (!isRevoked) toast("This browser has forgotten your session, but no Pi could be told to end it.", "warn");
}

/** @param {string} current the name of the page that is shown */
function navigation(current) {
  const shown = pages().filter((page) => page.icon && (session.isAdmin || !page.adminOnly));
  return h(
    "nav",
    { "aria-label": "Main" },
    shown.map((page) =>
      h("a", { href: href(page.name), "aria-current": page.name === current ? "page" : null }, page.icon && icon(page.icon), page.title),
    ),
  );
}

/** @param {import("./ui/icons.js").IconName} name @param {string} text which a phone doesn't show */
const tool = (name, text) => [icon(name), h("span", null, text)];

function connection() {
  const [state, name] = [latest("connection"), latest("status")?.node.name];
  const [tone, text] = state === "live" ? ["good", "Live"] : state ? ["warn", "Reconnecting"] : ["neutral", "Connecting"];
  return h("p", { class: ["connection", tone], id: "connection" }, text, state === "live" && name && h("span", null, ` from ${name}`));
}

/** Links to the nodes' own addresses, which may work when this one doesn't. */
function otherAddresses() {
  /** @type {import("./types.js").Member[]} */
  const members = latest("status")?.cluster.members ?? [];
  return members
    .filter((member) => member.state === "alive" && !member.self)
    .slice(0, 4)
    .map((member) => button(`Try ${member.name}`, { small: true, href: dashboardOf(member) }));
}

/**
 * Shows the dashboard in `parent` until `signal` aborts.
 * @param {HTMLElement} parent @param {AbortSignal} signal
 */
export function showShell(parent, signal) {
  const header = keep(h("header", { class: "sidebar" }));
  const banner = keep(h("div", { class: "banner", role: "status" }));
  const main = keep(h("main", { tabindex: -1 }));
  let [current, timer] = ["", 0];

  function render() {
    update(
      header,
      h("button", { class: "button primary skip", type: "button", onclick: () => main.focus() }, "Skip to the content"),
      h("a", { class: "brand", href: "#/" }, h("img", { src: "bramble.svg", alt: "", width: 34, height: 34 }), "Bramble"),
      navigation(current),
      h(
        "div",
        { class: "tools" },
        session.isAdmin ? h("a", { href: "#/guides", "aria-current": current === "guides" ? "page" : null }, tool("book", "Guides")) : badge("Read-only"),
        h("button", { type: "button", onclick: () => [switchTheme(), render()] }, otherTheme() === "dark" ? tool("moon", "Dark theme") : tool("sun", "Light theme")),
        h("button", { type: "button", onclick: signOut }, tool("leave", "Sign out")),
      ),
      connection(),
    );
  }

  function showBanner() {
    const text = "No Pi answers at this address. What you see may be out of date. This page keeps trying.";
    update(banner, notice("warn", text, h("div", { class: "row" }, otherAddresses())));
  }

  /** @param {string} state */
  function onConnection(state) {
    clearTimeout(timer);
    if (state !== "live") timer = setTimeout(showBanner, bannerDelayMilliseconds);
    else if (banner.hasChildNodes()) {
      update(banner);
      announce("The connection is back.");
    }
    render();
  }

  parent.replaceChildren(h("div", { class: "shell" }, header, h("div", { class: "content" }, banner, main)));
  subscribe("connection", onConnection, signal);
  subscribe("status", render, signal);
  prefersDark.addEventListener("change", render, { signal });
  signal.addEventListener("abort", () => clearTimeout(timer));
  startRouter(
    main,
    (name, page) => {
      current = name;
      main.prepend(pageConditions(href(name, ...page.path), page.signal));
      render();
    },
    signal,
  );
}
