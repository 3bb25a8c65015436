internal import ControlAPI
internal import OperatorTools
internal import Settings

/// The warning shown before a machine is switched off, or before the last node that serves the site restarts.
struct PowerWarning: Hashable, Sendable {
    /// The user-facing warning, in whole sentences.
    let text: String

    /// Creates the warning for the node `name`, or the reporting node if `name` is nil.
    ///
    /// Returns nil for a restart that visitors won't notice, and if the node is unknown.
    init?(_ action: PowerRequest.Action, of name: String?, in report: StatusReport) {
        let members = report.cluster.members
        let candidates = members.map(NodeLookup.Candidate.init)
        guard let id = try? NodeLookup.find(name ?? report.node.id, among: candidates),
            let member = members.first(where: { $0.id == id })
        else { return nil }
        let nodeName = TerminalText.escape(NodeLookup.Candidate(member).displayName(among: candidates))
        var sentences: [String] = []
        if DrainWarning(of: id, in: report) != nil {
            sentences.append("\(nodeName) is the last node that serves the site. The site is down until it is back.")
        }
        if action == .poweroff {
            sentences.append("To start \(nodeName) again, someone has to pull its plug and put it back.")
        }
        guard !sentences.isEmpty else { return nil }
        text = sentences.joined(separator: " ")
    }
}
