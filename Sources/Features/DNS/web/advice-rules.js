// The links that replace this feature's commands in messages.

/** @type {import("../../advice-rules.js").Advice} */
export const advice = {
  places: {
    dns: ["#/settings/dns", "the DNS page"],
  },
  rules: [
    ["dns", "dns"],
  ],
};
