// What container images add to the dashboard.
import { register } from "../../extensions.js";
import { advice } from "./advice-rules.js";
import { proposeBuild } from "./build.js";
import { appCards, progress } from "./card.js";
import { propose, remedy } from "./proposal.js";

register({
  // Before the sources' card, and before the apps' rule for all of `bramble app`.
  order: 5,
  advice,
  sections: {
    registry: {
      title: "Registries",
      synonyms: "docker hub container image private login",
      form: {
        section: "registry",
        noun: "registry",
        text: "Public images need none of this.",
        keys: [["server", "user", "password"]],
        suggestName: ({ server }) => server.trim().replace(/^\w+:\/\//, "").split(/[.:/]/)[0],
      },
      questions: {
        server: ["Where is the registry?", "Such as `ghcr.io`, or `http://nas.local:5000` for one without HTTPS", "ghcr.io"],
        user: ["What is your user name there?"],
        password: ["What is the password or token?", "A token that can only read is enough"],
      },
    },
  },
  appCards,
  programDrops: { propose, proposeBuild, remedy, progress },
});
