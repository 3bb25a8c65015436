/// An upload that looks like a part of the live site, and not like its next version.
public struct PartialUpload: Hashable, Sendable {
    /// The number of live files that the upload lacks.
    public private(set) var removedCount = 0
    /// The first few of their paths.
    public private(set) var examples: [String] = []
    /// The folder of the site that the upload most likely belongs in; empty for the top level.
    public private(set) var folder = ""
    /// Whether adding the upload at the top level replaces the start page.
    public let hasOtherHomePage: Bool

    /// Returns nil if the upload can replace `live` without a question. `name` is that of the uploaded folder or
    /// archive; nil for loose files, which never remove a file without a question.
    public init?(_ upload: Manifest, named name: String?, over live: Manifest, privatePaths: [String]) {
        guard !PlaceholderSite.isEntireContent(of: live) else { return nil }
        for file in live.files where upload.files[file.path] == nil && file.path != "netlify.toml" {
            removedCount += 1
            if examples.count < 3 { examples.append(file.path) }
        }
        let match = name.flatMap { name in
            Self.folder(named: name, in: live)
                ?? privatePaths.first { $0.lowercased().hasSuffix("/" + name.lowercased()) }.map {
                    String($0.dropFirst())
                }
        }
        // Any folder may have an index page, so that says nothing about where the upload belongs.
        hasOtherHomePage = live.hasIndexPage && upload.hasIndexPage
        let isUnrelated = live.files.count - removedCount <= (hasOtherHomePage ? 1 : 0)
        let isRebuild =
            name != nil && (match == nil || !isUnrelated) && HashedAsset.explainsRemovals(from: live, by: upload)
        guard removedCount > 0, !isRebuild else { return nil }
        if let match {
            folder = match
        } else if isUnrelated, !hasOtherHomePage {
            folder = Self.folder(containing: upload, in: live) ?? name ?? ""
        } else if isUnrelated, upload.files.count > 1 {
            folder = name ?? ""
        }
    }

    /// Whether `page` is a top-level page of `live` other than its start page, so that an upload of it is an edit.
    public static func isOrdinaryPage(_ page: String, of live: Manifest) -> Bool {
        guard let file = live.files[page], let index = live.files["index.html"] ?? live.files["index.htm"] else {
            return false
        }
        return file.object != index.object && !page.contains("/") && !page.lowercased().hasPrefix("index.")
    }

    private static func folder(named name: String, in live: Manifest) -> String? {
        live.files.lazy.compactMap { file -> String? in
            let folders = file.path.split(separator: "/").dropLast()
            return folders.firstIndex(of: name[...]).map { folders[...$0].joined(separator: "/") }
        }.min { $0.count < $1.count }
    }

    /// Returns the folder that has the upload's first file, if exactly one does.
    private static func folder(containing upload: Manifest, in live: Manifest) -> String? {
        guard let suffix = upload.files.first.map({ "/" + $0.path }) else { return nil }
        let matches = live.files.filter { $0.path.hasSuffix(suffix) }
        return matches.count == 1 ? String(matches[0].path.dropLast(suffix.count)) : nil
    }
}
