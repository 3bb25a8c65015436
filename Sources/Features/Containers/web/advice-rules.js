// The links that replace this feature's commands in messages.

/** @type {import("../../advice-rules.js").Advice} */
export const advice = {
  places: { image: ["#/apps", "the app's page", true] },
  rules: [["app update", "image", "Update the image"]],
};
