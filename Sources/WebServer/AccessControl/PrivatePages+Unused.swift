public import Releases
internal import SiteRules
internal import Synchronization

/// Private areas that no page belongs to: somebody may have made a typing mistake, and the page is open.
extension PrivatePages {
    /// The paths of these areas, as the settings have them; nil while a site isn't there. It reads through all paths of all sites: don't
    /// call it on an event loop.
    public func unusedPaths(in site: ServedSite) -> [String]? {
        let contents = site.allSites.compactMap { site in
            if case .active(let content) = site.effectiveState { content } else { nil }
        }
        // What a site that isn't there would have is unknown.
        guard contents.count == site.allSites.count else { return nil }
        // With a fallback page, there is something at every address.
        let hasFallback = zip(site.allSites, contents).contains { site, content in
            site.options.fallback.map { content.index.file(at: $0) != nil } ?? false
        }
        return hasFallback ? [] : all.filter { area in !contents.contains { $0.hasContent(area) } }.map(\.path)
    }
}

extension ServedSite {
    /// This one, and those of single hosts.
    fileprivate var allSites: [ServedSite] { [self] + virtualHosts.withLock { Array($0.sites.values) } }

    /// What is served now, of all sites, in no order.
    public var releases: Set<ReleaseID> { Set(allSites.compactMap(\.release)) }

    /// The fallback pages that the settings name and no site has; nil while a site isn't there.
    public var missingFallbacks: [String]? {
        var missing: Set<String> = []
        for site in allSites {
            guard let page = site.options.fallback else { continue }
            guard case .active(let content) = site.effectiveState else { return nil }
            if content.index.file(at: page) == nil { missing.insert(page) }
        }
        return missing.sorted()
    }

    /// What the settings say of all sites, in no order.
    public var allOptions: Set<SiteOptions> { Set(allSites.map(\.options)) }
}

extension SiteContent {
    /// Whether the site has a page there, or a rule that shows one.
    fileprivate func hasContent(_ area: PrivateArea) -> Bool {
        index.files.contains { area.covers(PrivateArea.components(of: $0.path)) }
            || redirects.decision(for: RuleRequest(path: RulePath.canonical(decoded: area.path))) != nil
    }
}
