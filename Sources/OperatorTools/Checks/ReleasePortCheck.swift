internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import Wire

/// Checks whether this node can connect to its peers' release port.
enum ReleasePortCheck {
    /// Summarizes the TCP probe results, which are keyed by node name; nil if there are none.
    static func finding(_ results: [String: RemotePortProber.Outcome], port: UInt16) -> Finding? {
        let closed = results.filter { $0.value != .accepted }
        guard !results.isEmpty else { return nil }
        let subject = "tcp port \(port) of the others"
        guard !closed.isEmpty else { return .good(subject, "this node can connect to it") }
        let names = closed.keys.sorted(by: NameOrder.isBefore)
        let found = names.map { "\(TerminalText.escape($0)) \(reason(closed[$0]))" }
        let advice =
            "Open TCP port \(port) in the firewall of \(HumanFormat.list(names.map { TerminalText.escape($0) })), and for outgoing "
            + "connections on this node."
        let isCutOff = closed.count == results.count
        return Finding(
            mark: isCutOff ? .problem : .warning, subject: subject, found: found.joined(separator: ", "),
            unaffected: isCutOff
                ? "the site as it is now. This node can't get the next version that you publish"
                : "the site, and new versions of it, which this node gets from the other nodes", advice: advice)
    }

    private static func reason(_ result: RemotePortProber.Outcome?) -> String {
        switch result {
        case .refused: "refuses connections"
        case .unreachable: "can't be reached"
        default: "doesn't answer"
        }
    }
}
