// What backups add to the dashboard.
import { register } from "../../extensions.js";
import { advice } from "./advice-rules.js";
import { showKey } from "./key.js";
import { show } from "./page.js";
import { section } from "./places.js";
import { restoreView } from "./restore.js";

register({
  order: 120,
  advice,
  page: { name: "backups", title: "Backups", icon: "archive", adminOnly: true, show },
  fixes: { save_key: showKey },
  restoreView,
  sections: { backup: section },
});
