// The links that replace this feature's commands in messages.

/** @type {import("../../advice-rules.js").Advice} */
export const advice = {
  places: {
    alerts: ["#/settings/alerts", "the Alerts page"],
  },
  rules: [
    ["alert test", "alerts", "Send a test"],
    ["alert", "alerts"],
  ],
};
