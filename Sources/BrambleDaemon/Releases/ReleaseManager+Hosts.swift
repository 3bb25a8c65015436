internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import WebServer

/// What visitors of hosts get that have a site of their own.
extension SiteHolder {
    /// Serves these sites, and no others.
    /// - Returns: false if one is damaged: visitors miss what it has lost until that comes from another node.
    func serve(_ hosts: [HostedSite]) -> Bool {
        var isWhole = true
        for hosted in hosts {
            guard let own = site.ownSite(of: hosted.host) else { continue }
            own.withhold(hosted.isOld ? SiteAccess.behind.explanation : nil)
            guard let release = hosted.release?.edition.release, own.release != release else { continue }
            do throws(StoreError) {
                let manifest = try store.manifest(release)
                do throws(StoreError) {
                    own.activate(try own.prepare(manifest, from: store))
                } catch .objectMissing, .objectDamaged {
                    isWhole = false
                    try own.activateWhatIsLeft(of: manifest, in: store)
                }
            } catch {
                isWhole = false
                logger.error("release \(release.short) of \(hosted.host) can't be served: \(error)")
            }
        }
        site.dropFormerHosts()
        return isWhole
    }
}
