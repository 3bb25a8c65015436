// The links that replace this feature's commands in messages.

/** @type {import("../../advice-rules.js").Advice} */
export const advice = {
  places: {
    outside: ["#/settings/outside", "the Internet page"],
  },
  rules: [
    ["check --outside", "outside"],
  ],
};
