// The links that replace this feature's commands in messages.

/** @type {import("../../advice-rules.js").Advice} */
export const advice = {
  places: {
    databases: ["#/databases", "the Data page"],
  },
  rules: [
    ["database kept"],
    ["database upgrade"],
    ["database force", "databases", "Take over"],
    ["database", "databases"],
    ["folder", "apps"],
  ],
};
