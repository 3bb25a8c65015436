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
    var ancestors: [String] { [""] + folder.indices.filter { folder[$0] == "/" }.map { String(folder[...$0]) } }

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
        for name in ["netlify.toml", "_netlify.toml", "_headers"] where files[prefix + name] == nil {
            if let file = ancestors.compactMap({ files[$0 + name] }).last { try add(name, file) }
        }
    }

    /// Throws if a file that the top-level `_headers` protects would be public at its new path.
    func checkPasswords(of files: Manifest.Entries, rules: (String) -> HeaderRules) throws(ImportError) {
        let before = rules("_headers")
        guard before.hasPasswords else { return }
        var moves: [(from: String, to: String)] = []
        try select(from: files) { path, file in moves.append((file.path, path)) }
        let after = rules(moves.first { $0.to == "_headers" }?.from ?? "_headers")
        func isPrivate(_ path: String, _ rules: HeaderRules) -> Bool {
            rules.credentials(for: "/" + path, path: "/" + path) != nil
        }
        for move in moves where isPrivate(move.from, before) && !isPrivate(move.to, after) {
            throw .passwordLost(path: move.from, newPath: move.to)
        }
    }
}
