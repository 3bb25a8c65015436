internal import SiteRules

/// A URL in a site's start page, resolved as a browser does.
struct PageLink: Hashable {
    /// The URL as written.
    let text: String
    /// Whether the page loads it as a subresource.
    let isAsset: Bool
    /// The lowercase host with its port; nil for the page's own origin.
    private(set) var authority: String?
    /// The path in the canonical form of `RulePath`.
    private(set) var path = "/"
    private(set) var query: String?
    /// Whether it names a file on the author's computer.
    private(set) var isLocalFile = false

    private static let assetRelations: Set<Substring> = ["stylesheet", "icon", "preload", "modulepreload", "manifest"]
    private static let maxCount = 1000

    /// Returns nil for fragments, other schemes, the placeholders of client-side templates, and character references
    /// other than `&amp;` and `&#x2F;`, which Zola writes for each slash.
    init?(_ written: String, isAsset: Bool, base: PageLink? = nil) {
        guard written.utf8.count <= 2048 else { return nil }
        text = written.split(whereSeparator: \.isWhitespace).joined(separator: " ").replacing("&#x2F;", with: "/")
        self.isAsset = isAsset
        // Browsers take a backslash for a slash.
        let whole = text.replacing("&amp;", with: "&").replacing("\\", with: "/")
        var url = whole.prefix { $0 != "#" && $0 != "?" }
        guard !url.isEmpty, !url.contains(where: { "{<".contains($0) }), !(url.contains("&") && whole.contains(";"))
        else { return nil }
        if whole[url.endIndex...].first == "?" {
            query = String(whole[url.endIndex...].dropFirst().prefix { $0 != "#" })
        }
        if let colon = url.prefix(while: { $0 != "/" }).firstIndex(of: ":") {
            let scheme = url[..<colon].lowercased()
            isLocalFile = scheme == "file" || scheme.count == 1
            guard isLocalFile || scheme == "http" || scheme == "https" else { return nil }
            url = url[colon...].dropFirst()
        }
        var directory: Substring = "/"
        if url.hasPrefix("//") {
            let name = url.dropFirst(2).prefix { $0 != "/" }
            (authority, url) = (name.lowercased(), url[name.endIndex...])
        } else if let base {
            (authority, isLocalFile) = (base.authority, isLocalFile || base.isLocalFile)
            if !url.hasPrefix("/"), let slash = base.path.lastIndex(of: "/") { directory = base.path[...slash] }
        }
        path = RulePath.canonical("\(directory)\(url)".utf8)
    }

    /// Returns a page's `<base>`, and its first distinct links.
    static func all(in html: String) -> (base: PageLink?, links: [PageLink]) {
        let tags = HTMLTag.all(in: html)
        let href = tags.lazy.filter { $0.name == "base" }.compactMap { $0.attributes["href"] }.first
        let base = href.flatMap { PageLink($0, isAsset: false) }
        var seen = Set<PageLink>()
        var links: [PageLink] = []
        for tag in tags {
            let isAsset = !["a", "area", "iframe", "frame", "meta"].contains(tag.name)
            for case let url? in urls(of: tag) where links.count < maxCount {
                if let link = PageLink(url, isAsset: isAsset, base: base), seen.insert(link).inserted {
                    links.append(link)
                }
            }
        }
        return (base, links)
    }

    private static func urls(of tag: HTMLTag) -> [String?] {
        switch tag.name {
        case "a", "area": return [tag.attributes["href"]]
        case "meta" where tag.attributes["http-equiv"]?.lowercased() == "refresh":
            let content = tag.attributes["content"] ?? ""
            let parts = content.split(separator: "=", maxSplits: 1)
            guard parts.count == 2, parts[0].lowercased().hasSuffix("url") else { return [] }
            return [parts[1].filter { !"'\"".contains($0) }]
        case "link":
            let relations = (tag.attributes["rel"] ?? "").lowercased().split(separator: " ")
            return assetRelations.isDisjoint(with: relations) ? [] : [tag.attributes["href"]]
        case "script", "img", "source", "video", "audio", "track", "embed", "iframe", "frame":
            let firstOfSet = tag.attributes["srcset"]?.split { $0.isWhitespace || $0 == "," }.first
            return [tag.attributes["src"] ?? firstOfSet.map { String($0) }, tag.attributes["poster"]]
        default: return []
        }
    }
}
