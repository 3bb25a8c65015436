internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import ServiceLifecycle
internal import Settings
internal import WebServer
internal import Wire

/// Warns when the settings name a page that no site has. A typo under `[[protect]]` would leave the intended page
/// public. Also reports the pages that are closed in a live release, and its offered rules.
struct SiteSettingsMonitor: Service {
    let privatePages: PrivatePages
    let site: ServedSite
    let store: ObjectStore
    let daemonState: DaemonState
    let logger: Logger

    private static let pollInterval = Duration.seconds(5)

    func run() async throws {
        try? await cancelWhenGracefulShutdown {
            var checked:
                (areas: [PrivateArea], releases: Set<ReleaseID>, options: Set<SiteOptions>, appPaths: [String]) = (
                    [], [], [], []
                )
            var checkedClosed: [ReleaseID: [PrivateArea]] = [:]
            var checkedOffers: [HostName?: ReleaseID] = [:]
            while true {
                self.updateOffers(unless: &checkedOffers)
                if let closed = self.closedReleases(unless: &checkedClosed) {
                    self.daemonState.update { $0.closedReleases = closed }
                }
                let current = (self.privatePages.all, self.site.releases, self.site.allOptions, self.appPaths)
                // Check only after a change, because searching a large site is slow.
                if current != checked, self.updateWarnings() { checked = current }
                try await Task.sleep(for: Self.pollInterval)
            }
        }
    }

    /// Returns the live releases that have closed pages now. The snapshot lags by up to `pollInterval`.
    func currentClosedReleases() -> [ClosedRelease] {
        var checked: [ReleaseID: [PrivateArea]] = [:]
        return closedReleases(unless: &checked) ?? daemonState.snapshot.closedReleases
    }

    /// Finds the live releases with closed pages, unless the releases and their closed areas are `checked`.
    private func closedReleases(unless checked: inout [ReleaseID: [PrivateArea]]) -> [ClosedRelease]? {
        let served = servedSites
        let current = Dictionary(served.map { ($0.id, privatePages.closedAreas(in: $0.id)) }) { $1 }
        guard current != checked else { return nil }
        checked = current
        let closed = served.map {
            ClosedRelease(id: $0.id, host: $0.host, paths: privatePages.closedPathsWithPages(in: $0.site))
        }
        return closed.filter { !$0.paths.isEmpty }
    }

    private var servedSites: [(host: HostName?, site: ServedSite, id: ReleaseID)] {
        let hosts = daemonState.snapshot.node?.site.hosts.map(\.site) ?? []
        return ([nil] + hosts).compactMap { host -> (host: HostName?, site: ServedSite, id: ReleaseID)? in
            let own = if let host { site.virtualHostSite(serving: host.description) } else { Optional(site) }
            guard let own, own.notServingReason == nil, let id = own.release else { return nil }
            return (host, own, id)
        }
    }

    /// Looks for offered rules in the live releases that aren't `checked`.
    private func updateOffers(unless checked: inout [HostName?: ReleaseID]) {
        let (served, known) = (servedSites, daemonState.snapshot.netlifyOffers)
        let offers = served.compactMap { host, _, id -> NetlifyOffer? in
            guard checked[host] != id else { return known.first { $0.host == host } }
            return (try? store.manifest(id)).flatMap { NetlifyOffer.find(in: $0, of: host, store: store) }
        }
        checked = Dictionary(served.map { ($0.host, $0.id) }) { $1 }
        if offers != known { daemonState.update { $0.netlifyOffers = offers } }
    }

    /// The paths of the apps, on any host.
    private var appPaths: [String] {
        daemonState.snapshot.configuration.apps.flatMap { [$0.path] + $0.allRoutes.map(\.path) }.filter { !$0.isEmpty }
    }

    /// Recomputes the warnings. Returns false if that is not possible at the moment.
    private func updateWarnings() -> Bool {
        guard let paths = privatePages.unusedPaths(in: site), let fallbacks = site.missingFallbacks else {
            return false
        }
        // An app that has a whole host could have any page, and must not hide every typing mistake.
        let apps = appPaths.map { $0.split(separator: "/") }.filter { !$0.isEmpty }
        let unused = paths.filter { path in
            let segments = path.split(separator: "/")
            return !apps.contains { segments.starts(with: $0) || $0.starts(with: segments) }
        }
        let warnings =
            [Self.unusedProtectionWarning(unused)].compactMap { $0 } + fallbacks.map(Self.missingFallbackWarning)
        let previous = daemonState.snapshot.siteSettingsWarnings
        for warning in warnings where !previous.contains(warning) { logger.warning("\(warning)") }
        daemonState.update { $0.siteSettingsWarnings = warnings }
        return true
    }

    static func unusedProtectionWarning(_ paths: [String]) -> String? {
        guard !paths.isEmpty else { return nil }
        return
            "Your site has no page at \(paths.joined(separator: " or ")), so [[protect]] protects nothing there. If that's a typing "
            + "mistake, the page you meant is open to everybody."
    }

    private static func missingFallbackWarning(_ page: String) -> String {
        "Your site has no \(page), so `fallback` has no effect. Write the path of a page that is there."
    }
}
