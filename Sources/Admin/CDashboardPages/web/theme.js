// Light or dark: as the system says, unless the user has chosen the other.
import { store, stored } from "./session.js";

const storageKey = "bramble.theme";
export const prefersDark = matchMedia("(prefers-color-scheme: dark)");
const systemTheme = () => (prefersDark.matches ? "dark" : "light");
const root = document.documentElement;

root.dataset.theme = stored(storageKey) ?? "";

/** The theme that `switchTheme` changes to. */
export const otherTheme = () => ((root.dataset.theme || systemTheme()) === "dark" ? "light" : "dark");

export function switchTheme() {
  const choice = otherTheme() === systemTheme() ? null : otherTheme();
  store(storageKey, choice);
  root.dataset.theme = choice ?? "";
}
