// Turns the daemon's advice, which names commands, into text that names buttons.
import { h } from "./ui/dom.js";

/** @param {string} text @returns {import("./ui/dom.js").Child} */
export const advice = (text) => text.split("`").map((part, index) => (index % 2 ? h("code", null, part) : part));
