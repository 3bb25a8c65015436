// The entry point: shows the dashboard or the sign-in page, whichever the session calls for.
import { session } from "./session.js";
import { showShell } from "./shell.js";
import { showSignIn } from "./signin.js";

const parent = /** @type {HTMLElement} */ (document.getElementById("app"));
let screen = new AbortController();

function show() {
  screen.abort();
  screen = new AbortController();
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
  (session.token ? showShell : showSignIn)(parent, screen.signal);
}

session.onChange(show);
show();
