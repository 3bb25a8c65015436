internal import ControlAPI
internal import LinuxPlatform
internal import NodeCore
internal import Settings

/// Checks whether this node can connect to the TCP port from which it downloads its peers' releases.
enum ReleasePortCheck {
    /// Summarizes the TCP probe results, which are keyed by node name; nil if there are none.
    static func finding(_ results: [String: RemotePortProber.Outcome], port: UInt16) -> Finding? {
        let failures = results.filter { $0.value != .accepted }
        guard !results.isEmpty else { return nil }
        let subject = "tcp port \(port) of the others"
        guard !failures.isEmpty else { return .good(subject, "this node can connect to it") }
        let names = failures.keys.sorted(by: NameOrder.isBefore)
        let reasons = names.map { "\(TerminalText.escape($0)) \(reason(failures[$0]))" }
        let advice =
            "Open TCP port \(port) in the firewall of \(HumanFormat.list(names.map { TerminalText.escape($0) })), and for outgoing "
            + "connections on this node."
        let haveAllFailed = failures.count == results.count
        return Finding(
            severity: haveAllFailed ? .problem : .warning, subject: subject, message: reasons.joined(separator: ", "),
            unaffected: haveAllFailed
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
