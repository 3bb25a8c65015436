// What certificates add to the dashboard.
import { register } from "../../extensions.js";
import { advice } from "./advice-rules.js";
import * as guide from "./guide.js";
import * as settings from "./settings.js";

register({
  order: 40,
  advice,
  settingsPage: { name: "certificates", title: "Certificates", show: settings.show },
  guide: { name: "name", icon: "lock", title: "Your own name, with HTTPS", text: "Serve your site under a name like example.org.", show: guide.show },
});
