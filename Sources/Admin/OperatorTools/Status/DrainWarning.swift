public import ControlAPI
internal import NodeCore
internal import Settings

/// The warning shown before draining the last node that serves the site.
public struct DrainWarning: Hashable, Sendable {
    /// The user-facing warning, in whole sentences.
    public let text: String

    /// Creates the warning for draining the node `name`, or the reporting node if `name` is nil.
    ///
    /// Returns nil if another node keeps serving, or if the node is unknown or not serving.
    public init?(of name: String?, in report: StatusReport) {
        let members = report.cluster.members
        let candidates = members.map(NodeLookup.Candidate.init)
        var id: String? = report.node.id
        if let name { id = try? NodeLookup.find(name, among: candidates) }
        guard let member = members.first(where: { $0.id == id }), Self.isServing(member),
            !members.contains(where: { $0.id != member.id && Self.isServing($0) })
        else { return nil }
        let candidate = NodeLookup.Candidate(member)
        let nodeName = TerminalText.escape(candidate.displayName(among: candidates))
        let addresses = report.floating.map(\.address)
        let consequence =
            addresses.isEmpty
            ? "Without it, load balancers can't send visitors to any node"
            : "Without it, visitors can't reach the site at \(HumanFormat.list(addresses, "or"))"
        let command = member.isSelf ? "bramble resume" : "bramble resume \(candidate.argument(among: candidates))"
        var text = "\(nodeName) is the last node that serves the site. \(consequence) until you run `\(command)`."
        let drained = members.filter { $0.id != member.id && $0.state == .alive && $0.isDraining }
            .map(NodeLookup.Candidate.init).sorted { NameOrder.isBefore($0.name, $1.name) }
        if let first = drained.first {
            let names = HumanFormat.list(drained.map { TerminalText.escape($0.displayName(among: candidates)) })
            text +=
                " \(names) \(drained.count == 1 ? "is" : "are") already out of service. To keep the site up, first run "
                + "`bramble resume \(first.argument(among: candidates))`."
        }
        self.text = text
    }

    /// Whether the member reports that it serves the site.
    private static func isServing(_ member: MemberStatus) -> Bool {
        (member.state == .alive || member.isSelf) && member.isServing && !member.isDraining
    }
}
