// What mirrors add to the dashboard.
import { register } from "../../extensions.js";
import { advice } from "./advice-rules.js";
import { siteCards } from "./cards.js";
import { form, questions } from "./settings.js";

register({
  order: 20,
  advice,
  sections: { mirror: { title: "Mirrors", form, questions } },
  events: { mirror: { icon: "bucket", group: "Sites and apps" } },
  credentials: "mirrors",
  statusList: "mirrors",
  siteCards,
});
