// What alerts add to the dashboard.
import { register } from "../../extensions.js";
import { advice } from "./advice-rules.js";
import { show, targetSection, timingSection } from "./settings.js";

register({
  order: 30,
  advice,
  settingsPage: { name: "alerts", title: "Alerts", show },
  sections: { alert: targetSection, alerts: timingSection },
});
