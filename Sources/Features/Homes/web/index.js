// What linked homes add to the dashboard.
import { register } from "../../extensions.js";
import { advice } from "./advice-rules.js";
import * as guide from "./guide.js";
import * as settings from "./settings.js";

register({
  order: 70,
  advice,
  settingsPage: { name: "homes", title: "Homes", show: settings.show },
  guide: { name: "home", icon: "home", title: "A second home", text: "Keep your site up through a power cut.", show: guide.show },
});
