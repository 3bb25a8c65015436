// What sources add to the dashboard.
import { register } from "../../extensions.js";
import { bucketQuestions } from "../../pages/settings/questions.js";
import { advice } from "./advice-rules.js";
import { appCards, siteCards } from "./cards.js";

register({
  order: 10,
  advice,
  sections: {
    source: {
      title: "Sources",
      href: "#/sites",
      form: { section: "source", noun: "source", keys: [["name", "repository", "bucket"]] },
      questions: { ...bucketQuestions, repository: ["Where is the repository?"] },
    },
  },
  events: { source: { icon: "branch", group: "Sites and apps" } },
  credentials: "sources",
  statusList: "sources",
  siteCards,
  appCards,
});
