internal import Membership
internal import NodeCore
internal import Publishing
internal import Releases
internal import Wire

/// Lists the nodes that lag behind a release, with the reason, for the output of `bramble publish`.
enum LaggingNodes {
    /// The nodes that do not serve `edition`, as "name (reason)".
    static func list(notServing edition: Edition, in node: NodeSnapshot) -> [String] {
        node.knownMembers.compactMap { member in
            let state = node.site.nodes.first { $0.node == member.id }
            guard let reason = reason(member, state, edition) else { return nil }
            return "\(member.info.name) (\(reason))"
        }
    }

    /// The nodes that do not have the files of `release` yet, as "name (reason)".
    static func list(lacking release: ReleaseID, in node: NodeSnapshot) -> [String] {
        node.knownMembers.compactMap { member in
            let state = node.site.nodes.first { $0.node == member.id }
            guard state?.hasOnDisk(release) != true else { return nil }
            let reason = reason(member) ?? state?.problem(fetching: release)?.text ?? stillFetchingMessage
            return "\(member.info.name) (\(reason))"
        }
    }

    /// Whether a member that can fetch releases has not sent its site status yet, as happens just after it has joined.
    static func isStatusPending(of members: [Member], reported: [NodeID]) -> Bool {
        members.contains { reason($0) == nil && !reported.contains($0.id) }
    }

    private static let stillFetchingMessage = "it's still getting the files"

    private static func reason(_ member: Member, _ state: SiteReport.Node?, _ edition: Edition) -> String? {
        if let reason = reason(member) { return reason }
        guard state?.served != edition else { return nil }
        return state?.problem?.text ?? stillFetchingMessage
    }

    /// The reason why a member cannot fetch any release now; nil if it can.
    private static func reason(_ member: Member) -> String? {
        guard member.state.isPresent else { return "it's off or can't be reached, and gets the release when it's back" }
        return member.info.replicatesSite ? nil : "its version of Bramble can't get it. Update Bramble there"
    }
}
