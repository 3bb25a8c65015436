// What the databases and folders add to the dashboard.
import { register } from "../../extensions.js";
import { advice } from "./advice-rules.js";
import { appCards } from "./folder.js";
import { show } from "./page.js";

register({
  order: 95,
  advice,
  appCards,
  page: { name: "databases", title: "Data", icon: "archive", show },
  sections: {
    database: {
      title: "Databases",
      synonyms: "postgres postgresql sql",
      questions: { port: ["At which port may your network reach them?", "Such as `5432`. With 0, only your apps reach them"] },
    },
  },
});
