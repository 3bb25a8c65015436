// What the access from the Internet adds to the dashboard.
import { register } from "../../extensions.js";
import { advice } from "./advice-rules.js";
import { checkOutside, findingsResult, verdictResult } from "./check.js";
import { forwardPorts } from "./router.js";
import { section, show } from "./settings.js";

register({
  order: 80,
  advice,
  settingsPage: { name: "outside", title: "Internet", show },
  sections: { internet: section },
  outsideSteps: { checkOutside, findingsResult, verdictResult, forwardPorts },
});
