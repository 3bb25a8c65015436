// What the drill adds to the dashboard.
import { register } from "../../extensions.js";
import { button } from "../../ui/index.js";
import { advice } from "./advice-rules.js";
import { testCluster } from "./drill.js";

register({
  order: 130,
  advice,
  nodesButton: () => button("Test my cluster", { icon: "play", onclick: () => void testCluster() }),
});
