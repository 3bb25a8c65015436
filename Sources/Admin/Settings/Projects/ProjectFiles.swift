internal import FoundationEssentials
internal import Wire

/// What `ProjectRecipe` wants to know about a project's top-level files.
struct ProjectFiles {
    struct Package: Decodable {
        let scripts: [String: String]?
        let dependencies: [String: String]?
        let devDependencies: [String: String]?
    }

    /// The usual names of a server's main file, the most likely first.
    static let scripts = ["server", "app", "index", "main"].flatMap { ["\($0).js", "\($0).mjs"] }
    static let pythonScripts = ["server.py", "app.py", "main.py", "index.py"]

    private let texts: [String: String]
    /// The content of `package.json`; nil if it is missing or invalid.
    let package: Package?

    init(_ texts: [String: String]) {
        self.texts = texts
        package = texts["package.json"].flatMap { try? JSONDecoder().decode(Package.self, from: Data($0.utf8)) }
    }

    var names: [String] { texts.keys.sorted() }
    var dependencies: [String] { [package?.dependencies, package?.devDependencies].flatMap { ($0 ?? [:]).keys } }
    var npmInstall: String { has("package-lock.json") ? "npm ci" : "npm install" }

    /// The slim image lacks the compilers that some packages need.
    var nodeImage: String {
        let named = texts[".nvmrc"].flatMap { Int($0.trimmingPrefix("v").prefix(while: \.isNumber)) }
        return "node:\(named ?? 22)" + (dependencies.isEmpty ? "-slim" : "")
    }

    /// The command of the process type `web`.
    var procfileCommand: String? {
        texts["Procfile"]?.split(whereSeparator: \.isNewline).first { $0.hasPrefix("web:") }
            .map { String($0.dropFirst(4)).trimmed }
    }

    /// Whether any of these is there.
    func has(_ names: String...) -> Bool { names.contains { texts[$0] != nil } }
    func depends(on name: String) -> Bool { dependencies.contains(name) }
    func mentions(_ word: String, in name: String) -> Bool { texts[name]?.contains(word) == true }

    /// Returns the first number that directly follows `marker`, or follows it after blanks.
    func number(after marker: String, in name: String) -> UInt16? {
        guard let text = texts[name]?.lowercased() else { return nil }
        return text.ranges(of: marker.lowercased()).lazy.compactMap {
            UInt16(text[$0.upperBound...].prefix(20).drop { $0 == " " }.prefix(while: \.isNumber))
        }.first { $0 > 0 }
    }

    /// Returns the port that a script listens on; nil if it reads `PORT`, or doesn't say.
    func fixedPort(in name: String) -> UInt16? {
        guard !["env.PORT", "\"PORT\"", "'PORT'"].contains(where: { mentions($0, in: name) }) else { return nil }
        let markers = [
            ".listen(", "port =", "port=", "port:", "0.0\",", "0.0',", "0.1\",", "0.1',", "((\"\",", "(('',",
        ]
        return markers.lazy.compactMap { number(after: $0, in: name) }.first
    }
}
