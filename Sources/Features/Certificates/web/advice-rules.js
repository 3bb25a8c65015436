// The links that replace this feature's commands in messages.

/** @type {import("../../advice-rules.js").Advice} */
export const advice = {
  places: {
    certificates: ["#/settings/certificates", "the Certificates page"],
  },
  rules: [
    ["certificate renew", "certificates", "Renew now"],
    ["certificate", "certificates"],
  ],
};
