/// The releases of a host that has its own site.
public struct HostSiteStatus: Codable, Hashable, Sendable {
    /// The host's name.
    public var name: String
    /// The releases available for rollback, the current one first.
    public var releases: [ReleaseStatus]
    /// What its names still need, such as a DNS record, and what to do; nil if nothing.
    public var advice: [String]?

    /// Creates a status for the named host.
    public init(name: String, releases: [ReleaseStatus], advice: [String] = []) {
        (self.name, self.releases, self.advice) = (name, releases, advice.isEmpty ? nil : advice)
    }
}
