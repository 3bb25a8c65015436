// Reads {name: [source, served]} as JSON, and prints the names of the pairs that aren't the same JavaScript program.
// Two programs are the same if TypeScript's parser finds the same tree, with the same tokens on the same lines.
import fs from "node:fs";
import { createRequire } from "node:module";

const ts = createRequire(import.meta.url)("/usr/share/nodejs/typescript");

function describe(text) {
  const file = ts.createSourceFile("module.js", text, ts.ScriptTarget.Latest, true);
  const tree = (node) => {
    const children = node.getChildren().filter((child) => !ts.isJSDoc(child));
    if (children.length > 0) return [node.kind, children.map(tree)];
    // An empty list has no position of its own.
    if (node.kind === ts.SyntaxKind.SyntaxList) return [];
    return [node.kind, node.getText(), file.getLineAndCharacterOfPosition(node.getStart()).line];
  };
  return JSON.stringify([file.parseDiagnostics.length, file.statements.map(tree)]);
}

const pairs = Object.entries(JSON.parse(fs.readFileSync(0, "utf8")));
console.log(JSON.stringify(pairs.filter(([, [source, served]]) => describe(source) !== describe(served)).map(([name]) => name)));
