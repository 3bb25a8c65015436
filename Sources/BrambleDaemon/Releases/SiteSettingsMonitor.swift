internal import Settings
internal import LinuxPlatform
internal import Logging
internal import Releases
internal import ServiceLifecycle
internal import WebServer
internal import Wire

/// Warns when the settings name a page that no site has. A typo under `[[protect]]` would leave the intended page
/// public.
struct SiteSettingsMonitor: Service {
    private let privatePages: PrivatePages
    private let site: ServedSite
    private let daemonState: DaemonState
    private let logger: Logger

    private static let pollInterval = Duration.seconds(5)

    init(_ privatePages: PrivatePages, site: ServedSite, daemonState: DaemonState, logger: Logger) {
        (self.privatePages, self.site, self.daemonState, self.logger) = (privatePages, site, daemonState, logger)
    }

    func run() async throws {
        try? await cancelWhenGracefulShutdown {
            var checked:
                (areas: [PrivateArea], releases: Set<ReleaseID>, options: Set<SiteOptions>, appPaths: [String]) = (
                    [], [], [], []
                )
            while true {
                let current = (self.privatePages.all, self.site.releases, self.site.allOptions, self.appPaths)
                // Check only after a change, because searching a large site is slow.
                if current != checked, self.updateWarnings() { checked = current }
                try await Task.sleep(for: Self.pollInterval)
            }
        }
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
