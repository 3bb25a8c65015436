// The links that replace this feature's commands in messages.

/** @type {import("../../advice-rules.js").Advice} */
export const advice = {
  places: {
    homes: ["#/settings/homes", "the Homes page"],
  },
  rules: [
    ["home address", "homes", "Edit"],
    ["home", "homes"],
  ],
};
