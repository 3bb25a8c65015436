/// A JavaScript module, rewritten as an async function that gets its imports from `$import` and returns its exports.
///
/// It reads lines and doesn't parse the code. These are the forms that it knows; all but the last must start a line:
///
///     import "./c.js";
///     import { a, b } from "./c.js";
///     export { a, b } from "./c.js";
///     export * from "./c.js";
///     export * as a from "./c.js";
///     export const a = …               (one name; also function, async function and class)
///     import(`./folder/${name}.js`)
///
/// Exports are copied once, so there is no `export let`.
struct ScriptModule {
    /// A static import or a re-export.
    struct Dependency {
        let path: String
        var names: [String] = []
        var isExportedWhole = false
    }

    private(set) var dependencies: [Dependency] = []
    /// The folders that it imports from dynamically.
    private(set) var folders: [String] = []
    /// The exported names, without those of `export * from`.
    private(set) var exports: [String] = []

    private let path: String
    private var head = ""
    private var body = ""
    private var properties: [String] = []

    /// The function's source text.
    var function: String { "async()=>{\n\(head)\(body)return{\(properties.joined(separator: ","))}}" }

    init(path: String, source: [UInt8]) throws(Bundler.Failure) {
        self.path = path
        for bytes in Minifier.minify(source, fileExtension: "js").split(separator: UInt8(ascii: "\n")) {
            let line = String(decoding: bytes, as: UTF8.self)
            guard add(line) else { throw .unsupported(path: path, line: line) }
        }
    }

    /// Returns false if the line has module syntax of another form.
    private mutating func add(_ line: String) -> Bool {
        guard line.hasPrefix("import ") || line.hasPrefix("export ") else { return addCode(line) }
        if case ("", let rest)? = line.cut(at: "import \"") { return addBareImport(rest) }
        let declarations = ["export const ", "export function ", "export async function ", "export class "]
        guard let declaration = declarations.first(where: line.hasPrefix) else { return addDependency(line) }
        let name = String(line.dropFirst(declaration.count).prefix(while: Self.isInName))
        exports.append(name)
        properties.append(name)
        return Self.isName(name) && addCode(String(line.dropFirst("export ".count)))
    }

    /// Adds an import without names. `rest` is the line after the opening quote.
    private mutating func addBareImport(_ rest: String) -> Bool {
        guard let (specifier, end) = rest.cut(at: "\";"), end.isEmpty, let path = resolve(specifier) else {
            return false
        }
        head += "await $import(\"\(path)\");\n"
        dependencies.append(Dependency(path: path))
        return true
    }

    private mutating func addDependency(_ line: String) -> Bool {
        guard let (clause, rest) = line.cut(at: " from \""), let (specifier, end) = rest.cut(at: "\";"), end.isEmpty,
            var dependency = resolve(specifier).map({ Dependency(path: $0) })
        else { return false }
        let module = "await $import(\"\(dependency.path)\")"
        let alias = "$\(dependencies.count)"
        if clause == "export *" {
            dependency.isExportedWhole = true
            // The module's own exports take precedence.
            properties.insert("..." + alias, at: 0)
        } else if case ("", let name)? = clause.cut(at: "export * as "), Self.isName(name) {
            exports.append(name)
            properties.append("\(name):\(alias)")
        } else if let (keyword, list) = clause.cut(at: " { "), !keyword.contains(" "), list.hasSuffix(" }") {
            dependency.names = list.dropLast(2).split(separator: ",").map { String($0.drop { $0 == " " }) }
            if keyword == "export" {
                exports += dependency.names
                properties += dependency.names.map { "\($0):\(alias).\($0)" }
            }
        } else {
            return false
        }
        let binding = clause.hasPrefix("import") ? "{\(dependency.names.joined(separator: ","))}" : alias
        head += "const \(binding)=\(module);\n"
        dependencies.append(dependency)
        return dependency.names.allSatisfy(Self.isName)
    }

    private mutating func addCode(_ line: String) -> Bool {
        var code = line
        // JSDoc types have `import(…)` too.
        while let (start, rest) = code.cut(at: "/** @"), let (_, end) = rest.cut(at: "*/ ") { code = start + end }
        if let (start, rest) = code.cut(at: "import(`"), let (specifier, end) = rest.cut(at: "/${"),
            end.drop(while: Self.isInName).hasPrefix("}.js`)"), let folder = resolve(specifier)
        {
            folders.append(folder)
            code = "\(start)$import(`\(folder)/${\(end)"
        }
        body += code + "\n"
        return !Self.has(keyword: "import", code) && !Self.has(keyword: "export", code)
    }

    /// Whether the word starts a statement, a call or `import.meta`, unlike a word in a message.
    private static func has(keyword: String, _ code: String) -> Bool {
        guard let (before, after) = code.cut(at: keyword) else { return false }
        let isWord = !(before.suffix(1) + after.prefix(1)).contains(where: isInName)
        let startsStatement = ";}/".contains(before.last { $0 != " " } ?? ";")
        let isExpression = keyword == "import" && (after.first { $0 != " " } == "(" || after.hasPrefix(".meta"))
        return isWord && (startsStatement || isExpression) || has(keyword: keyword, after)
    }

    /// Returns the path that a relative specifier names; nil for any other.
    private func resolve(_ specifier: String) -> String? {
        guard specifier.hasPrefix("./") || specifier.hasPrefix("../") else { return nil }
        var segments = path.split(separator: "/").dropLast()
        for segment in specifier.split(separator: "/") where segment != "." {
            if segment != ".." { segments.append(segment) } else if segments.popLast() == nil { return nil }
        }
        return segments.joined(separator: "/")
    }

    private static func isInName(_ character: Character) -> Bool {
        character.isLetter || character.isNumber || character == "_" || character == "$"
    }

    /// `await` would call an export named `then`.
    private static func isName(_ text: String) -> Bool { !text.isEmpty && text.allSatisfy(isInName) && text != "then" }
}

extension String {
    /// The text before and after the first `separator`. It compares bytes, which is much faster than characters.
    fileprivate func cut(at separator: String) -> (String, String)? {
        let first = separator.utf8.first
        guard let start = utf8.indices.first(where: { utf8[$0] == first && utf8[$0...].starts(with: separator.utf8) })
        else { return nil }
        return (String(self[..<start]), String(self[utf8.index(start, offsetBy: separator.utf8.count)...]))
    }
}
