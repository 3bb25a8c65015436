// The links that replace this feature's commands in messages.

/** @type {import("../../advice-rules.js").Advice} */
export const advice = {
  places: {
    tunnels: ["#/settings/tunnels", "the Tunnels page"],
    link: ["#/guides/home/tunnel", "the guide “A second home”"],
  },
  rules: [
    ["tunnel add this-home", "link"],
    ["tunnel", "tunnels"],
  ],
};
