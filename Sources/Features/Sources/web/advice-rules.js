// The links that replace `bramble source` in messages.

/** @type {import("../../advice-rules.js").Advice} */
export const advice = {
  places: { sources: ["#/sites/sources", "the source's card", true] },
  rules: [
    ["source add", "sites", "Follow a repository"],
    ["source deploy --force", "sources", "Publish anyway"],
    ["source deploy", "sources", "Deploy now"],
    ["source log", "sources", "Build log"],
    ["source key", "sources", "Deploy key"],
    ["source trust", "sources", "Trust the new host key"],
    ["source webhook", "sources", "Webhook"],
    ["source", "sites"],
  ],
};
