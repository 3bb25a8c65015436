public import Releases
internal import SiteRules
public import Wire

/// A site as a visitor without a password gets it, for a copy on a server that has no rules.
public struct SiteExport: Sendable {
    /// Who gets a file at its own URLs.
    public enum Visibility: Hashable, Sendable {
        /// Everybody.
        case open
        /// Only visitors with a password.
        case protected
        /// Nobody, because a forced rule or an app answers there.
        case shadowed
        /// Nobody, because it is `_headers` or `_redirects`.
        case ruleFile
    }

    private let content: SiteContent
    private let host: String?
    private let areas: [PrivateArea]
    private let appPaths: [String]

    /// Creates the export of the release that `site` serves now; nil if it serves none. This doesn't block.
    /// - Parameters:
    ///   - site: The site.
    ///   - host: The host name for rules that depend on it.
    ///   - settings: Returns the protected paths, and the path prefixes that apps get. It is called after the release
    ///     was taken, because a release can rely on settings that came just before it.
    public init?(
        of site: ServedSite, host: HostName?, settings: (ReleaseID) -> (privatePaths: [String], appPaths: [String])
    ) {
        guard case .active(let active) = site.effectiveState else { return nil }
        let (privatePaths, appPaths) = settings(active.release)
        // The activation of the next release waits until the served content has no other owner.
        (content, self.host) = (active.withoutCaches, host?.description)
        areas = privatePaths.map { PrivateArea(path: $0, users: [:]) }
        self.appPaths = appPaths.map { $0.hasSuffix("/") ? $0 : $0 + "/" }
    }

    /// The release.
    public var release: ReleaseID { content.release }
    /// The number of files, including those that aren't open.
    public var fileCount: Int { content.index.files.count }
    /// The number of rules in `_redirects`.
    public var redirectCount: Int { content.redirects.count }
    /// Whether the release is only the page that comes with Bramble.
    public var isPlaceholder: Bool { PlaceholderSite.isPlaceholder(content.index.files) }

    /// Returns the file with this index, from 0 to `fileCount`.
    public func file(at position: Int) -> SiteFile { SiteFile(content.index.files[position], at: position) }

    /// Returns who would get a file with this path, which is relative to the site's root. The file needn't exist.
    public func visibility(of path: String) -> Visibility {
        let url = "/" + path
        if SiteContent.ruleFiles.contains(url) { return .ruleFile }
        if areas.contains(where: { $0.covers(path: path) }) || content.headers.credentials(for: url, path: url) != nil {
            return .protected
        }
        guard content.redirects.hasForcedRules || !appPaths.isEmpty, let file = content.index.file(at: path) else {
            return .open
        }
        // A precompressed file has the content of its original.
        let original = [".gz", ".br", ".zst"].first(where: path.hasSuffix).flatMap {
            content.index.file(at: String(path.dropLast($0.count)))
        }
        return isReachable(file) && original.map(isReachable) != false ? .open : .shadowed
    }

    /// Returns the fields that `_headers` sets for a file, with their names in lower case. A removed one has no value.
    public func ruleHeaders(of file: SiteFile) -> [(name: String, value: String?)] {
        guard !content.headers.isEmpty else { return [] }
        let changes = content.headers.changes(for: RulePath.canonical(decoded: usualURL(of: file)), host: host)
        return changes.fields.map { ($0.name.lowercased(), $0.value) } + changes.removed.sorted().map { ($0, nil) }
    }

    /// Returns the headers that describe a file and its caching, as the server sends them without compression, by
    /// their names in lower case. This reads from disk.
    public func headers(of file: SiteFile) throws(StoreError) -> [String: String] {
        let headers = try content.prepare(file, at: usualURL(of: file), host: host).headers
        var fields = ["content-type": headers.contentType, "cache-control": headers.cacheControl]
            .filter { headers.changes.keepsDefault($0.key) }
        fields["content-encoding"] = headers.declaredEncoding
        for field in headers.changes.fields { fields[field.name.lowercased()] = field.value }
        return fields
    }

    /// Has a file verified, and repaired from another node.
    public func reportUnreadable(_ file: SiteFile) { content.corruptionReporter.report(file.object, isBroken: true) }

    /// The URL that a bucket's visitors use: the folder for an index page, and else the file's own path.
    private func usualURL(of file: SiteFile) -> String { urls(of: file).first { $0.hasSuffix("/") } ?? "/" + file.path }

    /// The URLs that lead to a file, without regard to rules: `/a/index.html`, `/a/index` and `/a/`.
    private func urls(of file: SiteFile) -> [String] {
        let own = "/" + file.path
        guard let suffix = [".html", ".htm"].first(where: own.hasSuffix) else { return [own] }
        let name = String(own.dropLast(suffix.count))
        let others = [name] + (name.hasSuffix("/index") ? [String(name.dropLast("index".count))] : [])
        return [own] + others.filter { content.index.resolve($0) == .file(file) }
    }

    /// Whether the server answers one of the file's URLs with the file.
    private func isReachable(_ file: SiteFile) -> Bool {
        urls(of: file).contains { url in
            guard !appPaths.contains(where: { (url + "/").utf8.starts(with: $0.utf8) }) else { return false }
            let request = RuleRequest(path: RulePath.canonical(decoded: url), host: host, isSecure: true)
            return content.forcedRulesAllow(file, at: request)
        }
    }
}
