/// The site of a host that has one of its own.
public struct HostSiteStatus: Codable, Hashable, Sendable {
    /// The host's name.
    public var name: String
    /// The releases that can be gone back to, the current one first.
    public var releases: [ReleaseStatus]

    /// All of it.
    public init(name: String, releases: [ReleaseStatus]) { (self.name, self.releases) = (name, releases) }
}
