public import Balancing
internal import Wire

extension Node {
    /// Sends peers the state of this node's tunnel connectors. The caller repeats it, and receivers let it expire.
    public mutating func reportConnectors(_ message: ConnectorMessage) -> [Action] {
        let others = membershipView.presentAddresses.map(Destination.address)
        guard !isStopped, !others.isEmpty else { return [] }
        var actions: [Action] = []
        send([MessageKind.connectors] + message.bytes, to: others, into: &actions)
        return actions
    }

    mutating func receiveConnectors(_ payload: [UInt8], sender: Session, into actions: inout [Action]) {
        do {
            actions.append(.recordConnectors(try ConnectorMessage(decoding: payload.dropFirst()), of: sender.node))
        } catch {
            ignored.increment("malformed report of a connector")
        }
    }
}
