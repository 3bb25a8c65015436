// What the databases add to the dashboard.
import { register } from "../../extensions.js";
import { advice } from "./advice-rules.js";
import { show } from "./page.js";

register({
  order: 95,
  advice,
  page: { name: "databases", title: "Databases", icon: "archive", show },
  sections: {
    database: {
      title: "Databases",
      synonyms: "postgres postgresql sql",
      questions: { port: ["At which port may your network reach them?", "Leave it empty if only your apps need them", "Closed"] },
    },
  },
});
