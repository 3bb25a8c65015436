internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import WebServer

/// What visitors of hosts get that have a site of their own.
extension ReleaseManager {
    /// Serves these sites, and no others.
    /// - Returns: false if one is damaged: visitors miss what it has lost until that comes from another node.
    func serveHosts(_ hosts: [HostedSite]) -> Bool {
        var isIntact = true
        for hosted in hosts {
            guard let hostSite = site.virtualHostSite(of: hosted.host) else { continue }
            hostSite.setSuspensionReason(hosted.isStale ? SiteAccess.behind.unavailableMessage : nil)
            guard let release = hosted.release?.edition.release, hostSite.release != release else { continue }
            do throws(StoreError) {
                let manifest = try store.manifest(release)
                do throws(StoreError) {
                    hostSite.activate(try hostSite.prepare(manifest, from: store))
                } catch .objectMissing, .objectCorrupt {
                    isIntact = false
                    try hostSite.activateRemainder(of: manifest, in: store)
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
