internal import LinuxPlatform
internal import Logging
internal import Releases
internal import ServiceLifecycle
internal import WebServer

/// Says when the settings name a page that no site has: with a typing mistake under `[[protect]]`, the page that was meant is open.
struct SiteSettingsCheck: Service {
    private let privatePages: PrivatePages
    private let site: ServedSite
    private let facts: Facts
    private let logger: Logger

    private static let pause = Duration.seconds(5)

    init(_ privatePages: PrivatePages, site: ServedSite, facts: Facts, logger: Logger) {
        (self.privatePages, self.site, self.facts, self.logger) = (privatePages, site, facts, logger)
    }

    func run() async throws {
        try? await cancelWhenGracefulShutdown {
            var seen: (areas: [PrivateArea], releases: Set<ReleaseID>, options: Set<SiteOptions>) = ([], [], [])
            while true {
                let now = (self.privatePages.all, self.site.releases, self.site.allOptions)
                // To look through a large site takes a while.
                if now != seen, self.look() { seen = now }
                try await Task.sleep(for: Self.pause)
            }
        }
    }

    /// False if that can't be found out now.
    private func look() -> Bool {
        guard let paths = privatePages.unusedPaths(in: site), let fallbacks = site.missingFallbacks else {
            return false
        }
        let warnings = [Self.warning(paths)].compactMap { $0 } + fallbacks.map(Self.warning(ofFallback:))
        let known = facts.now.siteSettingsWarnings
        for warning in warnings where !known.contains(warning) { logger.warning("\(warning)") }
        facts.update { $0.siteSettingsWarnings = warnings }
        return true
    }

    static func warning(_ paths: [String]) -> String? {
        guard !paths.isEmpty else { return nil }
        return
            "Your site has no page at \(paths.joined(separator: " or ")), so [[protect]] protects nothing there. If that's a typing "
            + "mistake, the page you meant is open to everybody."
    }

    private static func warning(ofFallback page: String) -> String {
        "Your site has no \(page), so `fallback` has no effect. Write the path of a page that is there."
    }
}
