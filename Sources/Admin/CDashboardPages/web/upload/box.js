// The box that takes a file, and then shows how far its upload is.
import { h } from "../ui/index.js";

/** @typedef {import("../ui/dom.js").Child} Child */

/** @param {string} state @param {Child} mark @param {string} title @param {Child} text @param {...Child} children */
export const box = (state, mark, title, text, ...children) =>
  h(
    "div",
    { class: "upload", "data-state": state, key: state },
    h(
      "div",
      null,
      h("span", { class: ["tile large", state === "failed" ? "bad" : "accent"] }, mark),
      h("p", { class: "state-title" }, title),
      h("p", { class: "quiet", role: state === "failed" && "alert" }, text),
      children,
    ),
  );
