import Testing

@testable import Dashboard

@Suite("Bundling scripts")
struct BundlerTests {
    private func bundle(_ main: String, _ others: [String: String] = [:]) throws -> String {
        var sources = others
        sources["main.js"] = main
        let script = try Bundler.bundle("main.js", sources: sources.mapValues { Array($0.utf8) })
        return String(decoding: script, as: UTF8.self)
    }

    @Test("a bundle has the modules that its entry can import, and no others")
    func modules() throws {
        let main = """
            say(/** @type {import("./a.js").A} */ (a), "Drop the export here, or import it.");
            import "./a.js";
            import { a, all } from "./index.js";
            import(`./pages/${name}.js`);
            """
        let others = [
            "a.js": "// A.\nexport const a = 1;",
            "index.js": "export * as all from \"./a.js\";\nexport * from \"./a.js\";",
            "pages/b.js": "export { a } from \"../a.js\";", "pages/b/unused.js": "", "unused.js": "",
        ]
        let expected = """
            const $modules={
            "a.js":async()=>{
            const a = 1;
            return{a}},
            "index.js":async()=>{
            const $0=await $import("a.js");
            const $1=await $import("a.js");
            return{...$1,all:$0}},
            "main.js":async()=>{
            await $import("a.js");
            const {a,all}=await $import("index.js");
            say((a), "Drop the export here, or import it.");
            $import(`pages/${name}.js`);
            return{}},
            "pages/b.js":async()=>{
            const $0=await $import("a.js");
            return{a:$0.a}},
            };
            """
        #expect(try bundle(main, others).hasPrefix(expected))
    }

    @Test(
        "other module syntax is refused",
        arguments: [
            "export let a;", "export default a;", "export { a };", "export const { a } = b;", "export function* a() {}",
            "export function then() {}", "a(); export const b = 1;", "export{a};", "import {", "a(import.meta.url);",
            #"import "a.js";"#, #"import "./a.js"; a();"#,
            #"import a from "./a.js";"#, #"import a, { b } from "./a.js";"#,
            #"import * as a from "./a.js";"#, #"import { a as b } from "./a.js";"#, #"import { a } from "a.js";"#,
            #"import { a } from "../a.js";"#, #"import { a } from "./a.js"; a();"#, #"await import("./a.js");"#,
            "await import(`./a/${b}/c.js`);", "a(import(`./a/${b}.js`), import (c));",
        ])
    func unsupported(line: String) {
        #expect(throws: Bundler.Failure.unsupported(path: "main.js", line: line)) { try bundle(line) }
    }

    @Test(
        "imports that can't be resolved are refused",
        arguments: [
            ("export const b = 1, a = 2;", .notExported(name: "a", path: "a.js")),
            (#"export * from "./b.js";"#, .missing(path: "b.js")),
            ("export const a = import(`./b/${c}.js`);", .missing(path: "b")),
            (#"export * from "./main.js";"#, .cycle(["main.js", "a.js", "main.js"])),
        ] as [(String, Bundler.Failure)])
    func unresolved(source: String, failure: Bundler.Failure) {
        #expect(throws: failure) { try bundle(#"import { a } from "./a.js";"#, ["a.js": source]) }
    }
}
