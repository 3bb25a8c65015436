internal import SiteRules

/// Finds the links and assets of a site's start page that won't work, and their likely cause.
public struct LinkCheck {
    /// What the settings add to a site's own files and rules.
    public struct Context: Sendable {
        /// The lowercase names at which the site is known to be served.
        public var hosts: [String] = []
        /// The path prefixes that apps serve.
        public var appPaths: [String] = []
        /// Whether navigations without a file get a fallback page.
        public var hasFallback = false
        /// Whether folders get a listing.
        public var hasListings = false

        /// Creates the context of a site without settings.
        public init() {}
    }

    private enum Cause: Hashable {
        case prefix(String)
        case origin(String)
        case base(String)
        case localFile, backslash, missing
    }

    let index: SiteIndex
    let redirects: RedirectRules
    let context: Context

    private static let maxPageBytes = 512 << 10
    private static let loopbackHosts = ["localhost", "127.0.0.1", "0.0.0.0", "[::1]"]
    private static let placeholderHosts = ["example.org", "example.com", "example.net"].flatMap { [$0, "www." + $0] }
    private static let hostingDomains = [
        ".github.io", ".gitlab.io", ".codeberg.page", ".netlify.app", ".pages.dev", ".vercel.app",
    ]

    /// Returns a user-facing warning for each cause. They quote the page, unescaped.
    public static func warnings(for site: Manifest, in store: ObjectStore, context: Context) -> [String] {
        guard let page = site.files["index.html"] ?? site.files["index.htm"],
            var bytes = try? store.readPrefix(of: page.object, count: maxPageBytes),
            let rules = try? store.readRulesFile("_redirects", of: site)
        else { return [] }
        // The limit may have cut a URL.
        if page.size > maxPageBytes, let last = bytes.lastIndex(of: UInt8(ascii: "<")) { bytes.removeSubrange(last...) }
        return LinkCheck(index: SiteIndex(site), redirects: RedirectRules(rules), context: context)
            .warnings(for: String(decoding: bytes, as: UTF8.self))
    }

    func warnings(for html: String) -> [String] {
        let (base, links) = PageLink.all(in: html)
        // In a legacy encoding, a non-ASCII URL is unknown.
        let broken = links.filter { !$0.text.contains("\u{FFFD}") && ($0.isLocalFile || !isOwn($0) || !isServed($0)) }
        let prefix = commonPrefix(of: broken.filter(isOwn), among: links)
        var groups: [(cause: Cause, urls: [String])] = []
        for link in broken {
            guard let cause = cause(of: link, base: base, prefix: prefix) else { continue }
            if let position = groups.firstIndex(where: { $0.cause == cause }) {
                groups[position].urls.append(link.text)
            } else {
                groups.append((cause, [link.text]))
            }
        }
        return groups.prefix(5).map { Self.message($0.cause, urls: $0.urls) }
    }

    private func isOwn(_ link: PageLink) -> Bool { link.authority.map { context.hosts.contains($0) } ?? true }

    private func exists(_ canonicalPath: String) -> Bool {
        if case .notFound = index.resolve(RulePath.decoded(canonicalPath) ?? "") { false } else { true }
    }

    private func isServed(_ link: PageLink) -> Bool {
        let path = RulePath.decoded(link.path) ?? link.path
        // Cloudflare answers `/cdn-cgi` in front of a tunnel.
        let routes = context.appPaths + ["/.bramble", "/cdn-cgi"]
        if exists(link.path) || routes.contains(where: { $0 == "/" || (path + "/").hasPrefix($0 + "/") }) {
            return true
        }
        let request = RuleRequest(
            path: link.path, query: link.query, host: link.authority ?? context.hosts.first, isSecure: true)
        switch redirects.decision(for: request) {
        // The catch-all rule of a single-page app answers a missing script with a page.
        case .rewrite(let target, 200)?:
            return exists(target) && !(link.isAsset && (target.hasSuffix(".html") || target.hasSuffix("/")))
        case .rewrite?: break
        case .redirect?, .proxy?: return true
        case nil:
            if context.hasFallback, !link.isAsset { return true }
            if context.hasListings, !index.children(of: path.hasSuffix("/") ? path : path + "/", atMost: 1).isEmpty {
                return true
            }
        }
        return index.locationIgnoringCase(of: path) { _, _ in true } != nil
    }

    /// The leading folders without which a link names a file of the site. The start page is no evidence, because any
    /// link to a folder would match it.
    private func strayPrefix(of link: PageLink) -> String? {
        link.path.indices.filter { link.path[$0] == "/" }.prefix(4).first { slash in
            let rest = String(link.path[slash...])
            return rest != "/" && rest != "/index.html" && exists(rest)
        }.map { String(link.path[...$0]) }
    }

    /// The most frequent stray prefix, unless it occurs once and several absolute paths work without it.
    private func commonPrefix(of broken: [PageLink], among links: [PageLink]) -> String? {
        let prefixes = broken.filter { $0.text.hasPrefix("/") || $0.authority != nil }.compactMap(strayPrefix)
        let counts = Dictionary(prefixes.map { ($0, 1) }, uniquingKeysWith: +)
        let working = links.count { isOwn($0) && $0.text.hasPrefix("/") && $0.path != "/" && exists($0.path) }
        return counts.filter { $0.value >= min(working, 2) }.max { ($0.value, $0.key) < ($1.value, $1.key) }?.key
    }

    /// Returns nil for an ordinary link to another site.
    private func cause(of link: PageLink, base: PageLink?, prefix: String?) -> Cause? {
        let cause: Cause
        if link.isLocalFile {
            cause = .localFile
        } else if let authority = link.authority, !isOwn(link) {
            // Any other host may be a name of this site that only a tunnel's provider knows.
            let (host, stray) = (RuleRequest.host(of: authority), strayPrefix(of: link))
            let isMistake =
                if Self.loopbackHosts.contains(host) {
                    stray != nil || link.isAsset || authority.hasSuffix(":1313")
                } else if Self.hostingDomains.contains(where: host.hasSuffix) {
                    stray != nil && (link.isAsset || stray != "/")
                } else {
                    stray != nil && Self.placeholderHosts.contains(host)
                }
            guard isMistake else { return nil }
            cause = .origin(authority + (stray ?? "/"))
        } else if let prefix, (link.path + "/").hasPrefix(prefix) {
            cause = .prefix(prefix)
        } else {
            cause = RulePath.decoded(link.path)?.contains("\\") == true ? .backslash : .missing
        }
        guard let base, let plain = PageLink(link.text, isAsset: link.isAsset), plain != link, exists(plain.path)
        else { return cause }
        return .base(base.text)
    }

    private static func message(_ cause: Cause, urls: [String]) -> String {
        // Backticks mark the commands that the dashboard turns into links.
        func quoted(_ url: String) -> String { String(url.unicodeScalars.prefix(100)).replacing("`", with: "%60") }
        let examples =
            urls.prefix(3).map(quoted).joined(separator: ", ") + (urls.count > 3 ? " and \(urls.count - 3) more" : "")
        let rebuild = "Build it with / as its base address (baseURL in Hugo, baseurl in Jekyll, base in Vite)"
        return switch cause {
        case .prefix(let prefix):
            "The site was made for \(quoted(prefix)), but it's served at /, so these links of the start page don't work: "
                + "\(examples). \(rebuild), or make `\(quoted(prefix))* /:splat 200` the first line of a file called _redirects."
        case .origin(let origin):
            "The site was made for \(quoted(origin)), so these links of the start page lead there and not to your Pis: "
                + "\(examples). \(rebuild), and publish it again."
        case .base(let base):
            "The start page has <base href=\"\(quoted(base))\">, so browsers look in the wrong place for \(examples). "
                + "Change it to <base href=\"/\">."
        case .localFile:
            "The start page links to files on your computer, which visitors can't get: \(examples). Put them into the "
                + "site's folder, and link to them like this: images/photo.jpg."
        case .backslash:
            "These links of the start page have a backslash (%5C), so they don't work: \(examples). Write / instead."
        case .missing:
            "The start page links to files that the site doesn't have: \(examples). Add them, or correct the links."
        }
    }
}
