package import ClusterState
internal import HomeRecords
package import Wire

extension QueryParameter {
    /// The parameter that selects a host's own site.
    public static let site = Self("site", .string, "The host whose site it is. Default: the main site.")
}

/// Makes an earlier release or a draft live on all nodes.
package struct ActivateRelease: ControlOperation {
    package static let signature = Signature.flat("roll_back", "roll_back_site")

    /// Its number or the first digits of its ID; nil for the previous one.
    package var release: String?
    /// The host whose own site is meant; nil for the main site.
    package var site: HostName?

    package init(release: String? = nil, site: HostName? = nil) { (self.release, self.site) = (release, site) }

    package var permissions: [Permission] { [.group] }
    package var persistence: Persistence { .activation }
    package var command: String { site == nil ? "roll_back" : "roll_back_site" }

    package func changesLinkedHomes(_ records: SharedRecords) -> Bool { true }

    package func validate() throws(Refusal) { try RequestArgument.check(release: release) }
}

/// Deletes a release and its files on all nodes.
package struct RemoveRelease: ControlOperation {
    package static let signature = Signature.flat("remove_release", "remove_site_release")

    /// Its number, or the first digits of its ID.
    package var release: String
    /// The host whose own site is meant; nil for the main site.
    package var site: HostName?

    package init(release: String, site: HostName? = nil) { (self.release, self.site) = (release, site) }

    package var permissions: [Permission] { [.group] }
    package var persistence: Persistence { .records }
    package var command: String { site == nil ? "remove_release" : "remove_site_release" }

    package func validate() throws(Refusal) { try RequestArgument.check(release: release) }
}

/// Returns the secret URL of a draft as the reply's message.
package struct GetDraftURL: ControlOperation {
    package static let signature = Signature.flat("draft_url")

    /// The first digits of its ID.
    package var release: String
    /// The host whose own site is meant; nil for the main site.
    package var site: HostName?

    package init(release: String, site: HostName? = nil) { (self.release, self.site) = (release, site) }

    package var permissions: [Permission] { [.group] }

    package func validate() throws(Refusal) { try RequestArgument.check(release: release) }
}

/// Removes a host's own site, so that the host serves the main site again.
package struct RemoveSite: ControlOperation {
    package static let signature = Signature.flat("remove_site")

    package var site: HostName

    package init(site: HostName) { self.site = site }

    package var permissions: [Permission] { [.group] }
    package var persistence: Persistence { .records }

    package func changesLinkedHomes(_ records: SharedRecords) -> Bool { SiteRegisters.isReceived(site, in: records) }
}
