// The links that replace this feature's commands in messages.

/** @type {import("../../advice-rules.js").Advice} */
export const advice = {
  places: {
    updates: ["#/updates", "the Updates page"],
  },
  rules: [
    ["update continue", "updates", "Continue anyway"],
    ["update cancel", "updates", "Cancel the update"],
    ["update rollback", "updates", "Roll back"],
    ["update", "updates"],
  ],
};
