internal import NodeCore
internal import Wire

/// Builds the warnings about floating addresses at which visitors get nothing.
enum AddressReporting {
    /// The warning for a report that is built from an old state. The kernel has removed the node's addresses by then.
    static let staleWarning =
        "Bramble hangs on this node, so this status is out of date, and the node has no floating address. If that "
        + "doesn't end, run `sudo systemctl restart bramble`."

    /// Returns a warning for each of the node's `AddressProblem`s, unless another warning already explains it.
    static func warnings(_ node: NodeSnapshot, _ names: [NodeID: String], hasLeaseWarning: Bool) -> [String] {
        node.addressProblems.filter { problem in
            switch problem {
            case .notLeased: !hasLeaseWarning
            case .notHeld(let ip, nil):
                !node.floatingAddresses.contains {
                    $0.address.ip == ip && ($0.conflictingMAC != nil || $0.fault == .starting)
                }
            default: true
            }
        }.map { $0.text(names: names) }
    }
}

extension DaemonState.Snapshot {
    /// Whether the node thread hangs. It publishes its state at least twice a second.
    func isNodeStale(at now: Instant) -> Bool { nodeUpdatedAt.duration(to: now) > .seconds(2) }
}
