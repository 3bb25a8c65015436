// Reads {path: [source, bundle]} as JSON, and prints the paths of the modules that differ in their bundle.
// TypeScript's parser must find the same trees, apart from module syntax, and the same exported declarations.
import fs from "node:fs";
import { createRequire } from "node:module";

const ts = createRequire(import.meta.url)("/usr/share/nodejs/typescript");
const files = new Map();

function parse(text) {
  if (!files.has(text)) files.set(text, ts.createSourceFile("module.js", text, ts.ScriptTarget.Latest, true));
  return files.get(text);
}

function tree(node) {
  if (ts.isJSDoc(node) || node.kind === ts.SyntaxKind.ExportKeyword) return [];
  if (ts.isCallExpression(node) && /^\$?import$/.test(node.expression.getText())) return ["import"];
  const children = node.getChildren().flatMap(tree);
  if (node.kind === ts.SyntaxKind.SyntaxList) return children;
  return [[node.kind, children.length > 0 ? children : node.getText()]];
}

function isSame(path, source, bundle) {
  const code = source.statements.filter((statement) => !statement.moduleSpecifier);
  const declarations = code.flatMap((statement) => statement.declarationList?.declarations ?? statement);
  const exported = declarations.filter((node) => ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Export);

  const modules = bundle.statements[0].declarationList.declarations[0].initializer.properties;
  const { statements } = modules.find(({ name }) => name.text === path).initializer.body;
  const bundled = statements.slice(source.statements.length - code.length, -1);
  const returned = statements.at(-1).expression.properties.filter(ts.isShorthandPropertyAssignment);

  const describe = (nodes, named) => JSON.stringify([nodes.map(tree), named.map(({ name }) => name.text)]);
  return bundle.parseDiagnostics.length === 0 && describe(code, exported) === describe(bundled, returned);
}

const pairs = Object.entries(JSON.parse(fs.readFileSync(0, "utf8")));
console.log(JSON.stringify(pairs.filter(([path, texts]) => !isSame(path, ...texts.map(parse))).map(([path]) => path)));
