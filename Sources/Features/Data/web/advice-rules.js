// The links that replace this feature's commands in messages.

/** @type {import("../../advice-rules.js").Advice} */
export const advice = {
  places: {
    databases: ["#/databases", "the Databases page"],
  },
  rules: [
    ["database force", "databases", "Take over"],
    ["database", "databases"],
  ],
};
