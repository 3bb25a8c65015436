// What telemetry adds to the dashboard.
import { register } from "../../extensions.js";
import { show } from "./page.js";
import { traffic } from "./traffic.js";

register({
  order: 100,
  page: { name: "events", title: "Events", icon: "list", show },
  overviewCard: traffic,
});
