/// The releases of a host that has its own site.
public struct HostSiteStatus: Codable, Hashable, Sendable {
    /// The host's name.
    public var name: String
    /// The releases available for rollback, the current one first.
    public var releases: [ReleaseStatus]

    /// Creates a status for the named host.
    public init(name: String, releases: [ReleaseStatus]) { (self.name, self.releases) = (name, releases) }
}
