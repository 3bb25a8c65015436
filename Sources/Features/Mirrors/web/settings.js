// The section [[mirror]] in the forms of the settings.
import { bucketKeys } from "../../pages/deploy/parts.js";
import { bucketQuestions } from "../../pages/settings/questions.js";

/** @type {import("../../pages/settings/entries.js").Options} */
export const form = {
  section: "mirror",
  noun: "mirror",
  text: "Private pages never go there. Bramble deletes only what it has written itself.",
  keys: [bucketKeys[0]],
  suggestName: () => "spare",
};

/** @type {import("../../pages/settings/questions.js").Questions} */
export const questions = { ...bucketQuestions, site: ["Site to copy"], interval: ["Time between checks"] };
