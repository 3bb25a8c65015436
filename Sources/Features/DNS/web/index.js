// What DNS adds to the dashboard.
import { register } from "../../extensions.js";
import { advice } from "./advice-rules.js";
import { section, show } from "./settings.js";

register({
  order: 50,
  advice,
  settingsPage: { name: "dns", title: "DNS", show },
  sections: { dns: section },
});
