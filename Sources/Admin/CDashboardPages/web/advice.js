// Shows a message of the daemon with links to buttons in place of commands.
import { findAdvice } from "./advice-rules.js";
import { session } from "./session.js";
import { h } from "./ui/dom.js";

/** @param {string} text @returns {import("./ui/dom.js").Child} */
export const advice = (text) =>
  findAdvice(text.replace("add --retry", "switch on “Allow a blocked version”")).map((part) => {
    if (part.href === undefined) return part.isCode ? h("code", null, part.text) : part.text;
    return session.isAdmin ? h("a", { href: part.href }, part.text) : part.text;
  });
