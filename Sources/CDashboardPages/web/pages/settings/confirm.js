// Confirms that what is missing from a node's bramble.toml is to go.
import { api } from "../../api.js";
import { confirmDialog, toast } from "../../ui/index.js";

/** @type {import("../overview/problems.js").Fix} */
export const confirmMissing = {
  text: "Confirm",
  options: {
    onclick: () =>
      confirmDialog({
        title: "Go on without these settings?",
        text: "Private pages that are missing become public, and a missing address stops working. If that is a mistake, put them back instead.",
        confirm: "Go on without them",
        danger: true,
        action: async () => toast((await api.post("/api/settings/confirm")).notes?.join(" ") || "Confirmed."),
      }),
  },
};
