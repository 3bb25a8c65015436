// The links that replace this feature's commands in messages.

/** @type {import("../../advice-rules.js").Advice} */
export const advice = {
  places: {
    apps: ["#/apps", "the Apps page"],
  },
  rules: [
    ["resume --app", "apps", "Resume"],
    ["app", "apps"],
  ],
};
