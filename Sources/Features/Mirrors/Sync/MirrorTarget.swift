internal import FeatureKit
internal import Publishing
internal import Releases
internal import Settings
internal import WebServer
internal import Wire

/// All that decides what belongs into a mirror's bucket. It is cheap to get and to compare.
struct MirrorTarget: Hashable, Sendable {
    /// The release; nil if the mirror names a host that has no site.
    let release: ReleaseID?
    let privatePaths: [String]
    /// The path prefixes that apps get on the site's host.
    let appPaths: [String]
    let options: SiteOptions
    /// Whether a linked home may have a later release or more private pages, so that nothing may be sent.
    let isBehindOtherHome: Bool

    /// Takes the target from what this node serves; nil while it may lack the latest release or settings.
    init?(of mirror: MirrorSettings, in context: any FeatureContext) {
        let site = Self.site(of: mirror, in: context)
        guard context.sites.served.suspensionReason == nil, site?.notServingReason == nil else { return nil }
        (release, options) = (site?.release, site?.options ?? SiteOptions())
        (privatePaths, appPaths) = Self.paths(of: mirror, release: release, in: context)
        isBehindOtherHome = context.homes.isBehindOtherHome
    }

    /// A hash that is the same on all nodes while they have the same release and private pages.
    func fingerprint(in bucket: Configuration.Bucket) -> UInt64 {
        MirrorMark.hash([bucket.endpoint, bucket.displayName, release?.description ?? ""] + privatePaths)
    }

    /// Returns the public part of the site that this node serves now; nil if there is none.
    static func export(of mirror: MirrorSettings, in context: any FeatureContext) -> SiteExport? {
        site(of: mirror, in: context).flatMap { site in
            SiteExport(of: site, host: mirror.site) { paths(of: mirror, release: $0, in: context) }
        }
    }

    private static func site(of mirror: MirrorSettings, in context: any FeatureContext) -> ServedSite? {
        guard let host = mirror.site else { return context.sites.served }
        return AppSite.app(of: host) == nil ? context.sites.served.virtualHostSite(serving: host.description) : nil
    }

    private static func paths(of mirror: MirrorSettings, release: ReleaseID?, in context: any FeatureContext)
        -> (privatePaths: [String], appPaths: [String])
    {
        context.node.view.configuration.pathsWithoutFiles(on: mirror.site, release: release)
    }
}
