internal import FeatureKit
internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import Synchronization
internal import WebServer

/// Serving the sites of virtual hosts.
extension ReleaseManager {
    /// Replaces the set of served virtual host sites.
    /// - Returns: False if a release is damaged. Its lost files are unavailable until they are fetched from another
    ///   node.
    func serveHosts(_ hosts: [HostedSite]) -> Bool {
        hostedSites.withLock { wanted in
            wanted = hosts
            return activate(hosts)
        }
    }

    /// Serves the sites whose manifest couldn't be loaded before.
    func retryHosts() { hostedSites.withLock { _ = activate($0) } }

    private func activate(_ hosts: [HostedSite]) -> Bool {
        var isIntact = true
        for hosted in hosts {
            guard let hostSite = site.virtualHostSite(of: hosted.host) else { continue }
            // After the activation, or the outdated release would be served in between.
            defer { hostSite.setSuspensionReason(hosted.isStale ? SiteAccess.behind.unavailableMessage : nil) }
            guard let release = hosted.release?.edition.release, hostSite.release != release else { continue }
            do throws(StoreError) {
                let manifest = try store.manifest(release)
                do throws(StoreError) {
                    hostSite.activate(try hostSite.prepare(manifest, from: store))
                } catch .objectMissing, .objectCorrupt {
                    isIntact = false
                    try hostSite.activateAllowingMissingObjects(of: manifest, in: store)
                }
            } catch {
                isIntact = false
                logger.error("release \(release.short) of \(hosted.host) can't be served: \(error)")
            }
        }
        site.freeRemovedHosts()
        return isIntact
    }
}
