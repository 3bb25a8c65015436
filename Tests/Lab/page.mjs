// page.mjs SCRIPT ORIGIN: runs a page's script as a browser does, without one, and prints what it shows after a few answers.
import { readFileSync } from "node:fs";

const [script, origin] = process.argv.slice(2);
const elements = {};
let settled = 0;

function element() {
  return {
    textContent: "", hidden: false, children: [], style: { setProperty() {} }, classList: { toggle() {} },
    append(...children) { this.children.push(...children); },
    appendChild: child => child,
    replaceChildren(...children) { this.children = children; },
    getContext: () => ({ clearRect() {}, fillRect() {} }),
  };
}

const ask = globalThis.fetch;
globalThis.document = { getElementById: id => elements[id] ??= element(), createElement: element, querySelector: element };
// The page's timeout is dropped: Node.js loads its HTTP client on first use, which can take longer on a busy machine.
globalThis.fetch = (path, options) => ask(origin + path, { ...options, signal: null }).finally(() => settled += 1);
new Function(readFileSync(script, "utf8"))();

setInterval(() => {
  if (settled < 5 || !elements.summary) return;
  console.log(JSON.stringify({
    servedBy: elements["served-by"]?.textContent, summary: elements.summary?.textContent,
    showsNodes: !elements.nodes?.hidden, members: elements.members?.children.map(item => item.children[0].textContent) ?? [],
    failed: Number(elements.failed.textContent),
  }));
  process.exit();
}, 100);
