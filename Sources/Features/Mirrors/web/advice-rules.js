// The links that replace `bramble mirror` in messages.

/** @type {import("../../advice-rules.js").Advice} */
export const advice = {
  places: { mirrors: ["#/sites/mirrors", "the mirror's card", true] },
  rules: [
    ["mirror add", "sites", "Add a mirror"],
    ["mirror sync", "mirrors", "Sync now"],
    ["mirror", "mirrors"],
  ],
};
