public import Wire

extension Node {
    /// Sends a message about vitals or events to these present peers, or to all for nil. Its content is the daemon's.
    public mutating func sendTelemetry(_ message: [UInt8], to peers: [NodeID]?) -> [Action] {
        let addresses = membershipView.presentPeers.filter { peers?.contains($0.node) != false }.compactMap(\.address)
        guard !isStopped, !addresses.isEmpty else { return [] }
        var actions: [Action] = []
        send([MessageKind.telemetry] + message, to: addresses.map(Destination.address), into: &actions)
        return actions
    }
}
