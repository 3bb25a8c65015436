// What tunnels add to the dashboard.
import { register } from "../../extensions.js";
import { advice } from "./advice-rules.js";
import { connectorResult, showGuide } from "./guide.js";
import { section, show, unsharedName } from "./settings.js";

register({
  order: 60,
  advice,
  settingsPage: { name: "tunnels", title: "Tunnels", show },
  guide: { name: "tunnel", icon: "tunnel", title: "A tunnel", text: "Let the Internet in without changing your router.", show: showGuide },
  sections: { tunnel: section },
  linkTunnel: { unsharedName, connectorResult },
});
