// What updates add to the dashboard.
import { register } from "../../extensions.js";
import { advice } from "./advice-rules.js";
import { section, show } from "./page.js";

register({
  order: 110,
  advice,
  page: { name: "updates", title: "Updates", icon: "download", show },
  sections: { update: section },
});
