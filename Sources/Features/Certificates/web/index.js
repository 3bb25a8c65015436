// What certificates add to the dashboard.
import { register } from "../../extensions.js";
import { advice } from "./advice-rules.js";
import { showGuide } from "./guide.js";
import { show } from "./settings.js";

register({
  order: 40,
  advice,
  settingsPage: { name: "certificates", title: "Certificates", text: "Get an SSL/TLS certificate for your domain.", show },
  guide: { name: "name", icon: "lock", title: "Your own name, with HTTPS", text: "Serve your site under a name like example.org.", show: showGuide },
});
