// What apps add to the dashboard.
import { register } from "../../extensions.js";
import { advice } from "./advice-rules.js";
import { show } from "./page.js";

register({
  order: 90,
  advice,
  page: { name: "apps", title: "Apps", icon: "box", show },
});
