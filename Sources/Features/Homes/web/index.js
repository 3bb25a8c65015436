// What linked homes add to the dashboard.
import { register } from "../../extensions.js";
import { advice } from "./advice-rules.js";
import { showGuide } from "./guide.js";
import { show } from "./settings.js";

register({
  order: 70,
  advice,
  settingsPage: { name: "homes", title: "Homes", text: "Link a second home.", show },
  guide: { name: "home", icon: "home", title: "A second home", text: "Keep your site up through a power cut.", show: showGuide },
});
