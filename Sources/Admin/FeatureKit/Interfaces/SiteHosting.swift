package import NodeCore
package import Releases
package import WebServer
package import Wire

/// The sites that this node serves, and their files.
package protocol SiteHosting: Sendable {
    /// The main site, which also has the sites of the virtual hosts.
    var served: ServedSite { get }
    /// The files of all releases. Reading them blocks.
    var store: ObjectStore { get }
    /// The main site's address in the LAN, without a slash at its end.
    var localURL: String { get }
    /// The host in `localURL`, and whether that is the cluster's mDNS name.
    var localHost: (name: String, isMDNSName: Bool) { get }

    /// Returns the host names under which people open the cluster.
    func visitorNames(on node: NodeSnapshot) -> VisitorNames

    /// Returns the address at which visitors open a site, without a slash at its end. The main site (nil) has the first
    /// public name that no other site or app has and that isn't `reserved`, or else `localURL`.
    func publicURL(of site: HostName?, reserved: [HostName]) -> String

    /// Has an object that doesn't match its hash repaired. Doesn't block.
    func reportCorruption(of object: ObjectID)

    /// Says which pages of a live release were private and stay closed; nil if there are none.
    func closedPagesNote() -> String?
}

/// The job that announces the cluster's name in the LAN. The daemon finds it among the jobs.
package protocol LocalNamePublisher: Sendable {
    /// The name, such as `bramble.local`; nil unless it leads to the cluster now.
    var workingName: String? { get }
}
