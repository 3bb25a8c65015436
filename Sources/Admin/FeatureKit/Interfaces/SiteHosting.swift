package import Releases
package import WebServer

/// The sites that this node serves, and their files.
package protocol SiteHosting: Sendable {
    /// The main site, which also has the sites of the virtual hosts.
    var served: ServedSite { get }
    /// The files of all releases. Reading them blocks.
    var store: ObjectStore { get }
}
