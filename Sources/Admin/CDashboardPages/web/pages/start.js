// The first five minutes after the password: publish a site, see it, and choose what comes next.
import { bookmarkHint } from "../bookmark.js";
import { extensions } from "../extensions.js";
import { latest } from "../stream.js";
import { button, card, h, icon, keep, pageHeader, update } from "../ui/index.js";
import { publisher } from "../upload.js";
import { guideLinks } from "./guides/list.js";

/** @param {number} done how many steps are done */
const steps = (done) =>
  h(
    "ol",
    { class: "plain-list start-steps" },
    ["Choose a password", "Drop your site", "See it live"].map((text, index) =>
      h(
        "li",
        { class: index < done && "done", "aria-current": index === done ? "step" : null },
        h("span", index < done ? { role: "img", "aria-label": "Done:" } : null, index < done ? icon("check") : index + 1),
        text,
      ),
    ),
  );

const outlook = () =>
  latest("status")?.cluster.members.length > 1
    ? "With all Pis running, pull any plug. Your site stays up, and the overview shows who takes over."
    : "Add a second Pi, and your site stays up when one of them fails.";

const nextSteps = () => [h("h2", null, "What next?"), guideLinks(3)];

/** @param {import("../router.js").Page} page */
export function show({ root, path, signal }) {
  root.classList.add("start");
  if (path[0] === "restore") {
    const header = pageHeader("Restore a backup", { text: "One Pi is enough. The others get everything from it." });
    return update(root, header, extensions.map(({ restoreView }) => restoreView?.(signal)));
  }
  const upload = keep(publisher({ onpublished: () => render(true) }, signal));

  /** @param {boolean} isPublished */
  function render(isPublished) {
    const text = isPublished ? outlook() : "Your site takes the place of the welcome page. All it needs is a file called index.html.";
    update(
      root,
      pageHeader(isPublished ? "It's yours" : "Make it yours", { text }),
      steps(isPublished ? 3 : 1),
      bookmarkHint(),
      upload,
      isPublished ? nextSteps() : card({ icon: "archive", title: "Had a cluster before?", text: "A backup brings back your sites, apps and settings.", actions: button("Restore a backup", { href: "#/start/restore" }) }),
      button(isPublished ? "Go to the overview" : "Not now", { href: "#/", kind: isPublished ? undefined : "quiet" }),
    );
  }

  render(false);
}
