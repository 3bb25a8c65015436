internal import SiteRules

/// A page that is to be served at `/`, so that its folder becomes the site's root.
public struct StartPage: Hashable, Sendable {
    /// The path within the published folder or archive.
    public var path: String { prefix + name }
    /// The page's folder; empty for the top level.
    public let folder: String
    /// The file name.
    public let name: String

    /// Whether the name is one that is served for a folder.
    public var isIndex: Bool { SiteImporter.indexPageNames.contains(name) }
    /// The parameter that chooses this page in an upload's URL.
    public var queryParameter: String { "start_page=" + SiteIndex.percentEncoded(path) }
    private var prefix: String { folder.isEmpty ? "" : folder + "/" }
    /// The top level and the folders above the page's, with their slashes.
    public var ancestors: [String] { [""] + folder.indices.filter { folder[$0] == "/" }.map { String(folder[...$0]) } }
    /// The folders that a rule's path may be relative to: the ancestors and the page's own.
    var roots: [String] { folder.isEmpty ? ancestors : ancestors + [prefix] }
    /// The names of the files that can hold passwords.
    public static let passwordFiles = ["netlify.toml", "_netlify.toml", "_headers"]

    /// Splits a relative path.
    public init(_ path: String) {
        let parts = path.split(separator: "/").filter { $0 != "." }
        (folder, name) = (parts.dropLast().joined(separator: "/"), String(parts.last ?? ""))
    }

    /// The sentences that name `paths`, with `advice` on publishing the first; nil if there are none.
    public static func offer(_ paths: [String], advice: (StartPage) -> String) -> String? {
        guard let first = paths.first else { return nil }
        let others = paths.count > 1 ? " Also found: \(paths.dropFirst().joined(separator: ", "))." : ""
        return "Found \(first). To make that your start page, \(advice(StartPage(first))).\(others)"
    }

    /// Passes each file of the resulting site to `add`, with its new path. The page keeps its own name too, because
    /// other pages link to it.
    func select(from files: Manifest.Entries, add: (String, Manifest.Entry) throws(ImportError) -> Void)
        throws(ImportError)
    {
        guard let page = files[path] else { throw .startPageMissing(path: path) }
        let isCopied = !isIndex || name != "index.html" && files[prefix + "index.html"] != nil
        let replaced = isCopied ? ["", ".gz", ".br", ".zst"].map { "index.html" + $0 } : []
        let root = prefix.utf8
        for file in files where file.path.utf8.starts(with: root) {
            let path = String(decoding: file.path.utf8.dropFirst(root.count), as: UTF8.self)
            if !replaced.contains(path) { try add(path, file) }
        }
        if isCopied { try add("index.html", page) }
        // A project keeps these outside its built site, and they may have passwords.
        func above(_ name: String) -> Manifest.Entry? { roots.dropLast().compactMap { files[$0 + name] }.last }
        let shadowed = files[prefix + "netlify.toml"] == nil ? nil : above("netlify.toml")
        for name in Self.passwordFiles where files[prefix + name] == nil {
            if let file = above(name) ?? (name == "_netlify.toml" ? shadowed : nil) { try add(name, file) }
        }
    }

    /// Throws if a file that the rules in or above the page's folder protect would be public at its new path.
    /// `rules` gets the paths of a folder's ``passwordFiles`` by name.
    func checkPasswords(of files: Manifest.Entries, rules: ([String: String]) -> HeaderRules) throws(ImportError) {
        var moves: [(from: String, to: String)] = []
        var ruleFiles: [String: String] = [:]
        try select(from: files) { path, file in
            if Self.passwordFiles.contains(path) {
                ruleFiles[path] = file.path
            } else {
                moves.append((file.path, path))
            }
        }
        let (after, roots) = (rules(ruleFiles), roots)
        moves.removeAll { after.protects($0.to, below: "") }
        for (level, folder) in roots.enumerated() {
            let before = rules(Dictionary(uniqueKeysWithValues: Self.passwordFiles.map { ($0, folder + $0) }))
            guard before.hasPasswords else { continue }
            for move in moves where roots[level...].contains(where: { before.protects(move.from, below: $0) }) {
                throw .passwordLost(path: move.from, newPath: move.to)
            }
        }
    }
}

extension HeaderRules {
    /// Whether `file` has a password in a site whose root is `root`, a prefix of its path.
    func protects(_ file: String, below root: String) -> Bool {
        let path = "/" + String(decoding: file.utf8.dropFirst(root.utf8.count), as: UTF8.self)
        return credentials(for: path, path: path) != nil
    }
}
