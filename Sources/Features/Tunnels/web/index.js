// What tunnels add to the dashboard.
import { register } from "../../extensions.js";
import { advice } from "./advice-rules.js";
import * as guide from "./guide.js";
import * as settings from "./settings.js";

register({
  order: 60,
  advice,
  settingsPage: { name: "tunnels", title: "Tunnels", show: settings.show },
  guide: { name: "tunnel", icon: "tunnel", title: "A tunnel", text: "Let the Internet in without changing your router.", show: guide.show },
});
