public import Releases
internal import SiteRules
internal import Synchronization

/// Detects private areas that match no page, which suggests a typo that leaves the intended page unprotected.
extension PrivatePages {
    /// The configured paths of the areas that match no page; nil while a site is unavailable.
    ///
    /// This scans every path of every site, so don't call it on an event loop.
    public func unusedPaths(in site: ServedSite) -> [String]? {
        let contents = site.allSites.compactMap { site in
            if case .active(let content) = site.effectiveState { content } else { nil }
        }
        // An unavailable site might contain the pages.
        guard contents.count == site.allSites.count else { return nil }
        // A fallback page is served at every path.
        let hasFallback = zip(site.allSites, contents).contains { site, content in
            site.options.fallback.map { content.index.file(at: $0) != nil } ?? false
        }
        return hasFallback ? [] : all.filter { area in !contents.contains { $0.hasContent(area) } }.map(\.path)
    }

    /// The closed paths at which the release that `site` serves has a page. This scans every path of the site.
    public func closedPathsWithPages(in site: ServedSite) -> [String] {
        guard case .active(let content) = site.effectiveState else { return [] }
        return closedAreas(in: content.release).filter { site.options.fallback != nil || content.hasContent($0) }
            .map(\.path)
    }
}

extension ServedSite {
    /// This site and all virtual host sites.
    fileprivate var allSites: [ServedSite] { [self] + virtualHosts.withLock { Array($0.sites.values) } }

    /// The releases that all sites currently serve.
    public var releases: Set<ReleaseID> { Set(allSites.compactMap(\.release)) }

    /// The configured fallback pages that their sites lack; nil while such a site is unavailable.
    public var missingFallbacks: [String]? {
        var missing: Set<String> = []
        for site in allSites {
            guard let page = site.options.fallback else { continue }
            guard case .active(let content) = site.effectiveState else { return nil }
            if content.index.file(at: page) == nil { missing.insert(page) }
        }
        return missing.sorted()
    }

    /// The options of all sites.
    public var allOptions: Set<SiteOptions> { Set(allSites.map(\.options)) }
}

extension SiteContent {
    /// Whether a file or a redirect rule matches `area`.
    fileprivate func hasContent(_ area: PrivateArea) -> Bool {
        index.files.contains { area.covers(PrivateArea.components(of: $0.path)) }
            || redirects.decision(for: RuleRequest(path: RulePath.canonical(decoded: area.path))) != nil
    }
}
