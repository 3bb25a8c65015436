public import Releases

/// The numbers of files that differ between two releases, and one page of their paths.
public struct ReleaseChanges: Codable, Hashable, Sendable {
    /// A part of the sorted list of paths.
    public struct Page: Hashable, Sendable {
        var offset = 0
        var limit = 100
        /// Only the paths that contain this text, in any case.
        var text = ""
    }

    enum Change: String, Codable, CaseIterable, Sendable { case added, changed, removed }

    struct File: Codable, Hashable, Sendable {
        let path: String
        let change: Change
    }

    private(set) var added = 0
    private(set) var changed = 0
    private(set) var removed = 0
    /// The number of paths that contain the text, on all pages.
    private(set) var matches = 0
    private(set) var files: [File] = []

    /// Compares two manifests in one pass, and keeps only the paths of the page.
    public init(from before: Manifest?, to new: Manifest, page: Page) {
        let text = Array(page.text.lowercased().utf8)
        new.forEachPath(comparedWith: before) { path, before, new in
            guard before != new else { return }
            let change: Change = before == nil ? .added : new == nil ? .removed : .changed
            switch change {
            case .added: added += 1
            case .changed: changed += 1
            case .removed: removed += 1
            }
            guard text.isEmpty || Array(path.lowercased().utf8).firstRange(of: text) != nil else { return }
            if matches >= page.offset, files.count < page.limit { files.append(File(path: path, change: change)) }
            matches += 1
        }
    }
}
