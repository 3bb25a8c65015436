public import Balancing
internal import Wire

extension Node {
    /// Sends peers the state of this node's tunnel connectors. The caller repeats it, and receivers let it expire.
    public mutating func reportConnectors(_ reports: [ConnectorReport]) -> [Action] {
        let others = membershipView.presentAddresses.map(Destination.address)
        guard !isStopped, !others.isEmpty else { return [] }
        var actions: [Action] = []
        send([MessageKind.connectors] + ConnectorReport.encodeMessage(of: reports), to: others, into: &actions)
        return actions
    }

    mutating func receiveConnectors(_ payload: [UInt8], sender: Session, into actions: inout [Action]) {
        do {
            actions.append(.recordConnectors(try ConnectorReport.decode(payload.dropFirst()), of: sender.node))
        } catch {
            ignored.increment("malformed report of a connector")
        }
    }
}
