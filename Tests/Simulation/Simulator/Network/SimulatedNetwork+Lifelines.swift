import NodeCore
import Wire

/// Lifelines, as kernels keep them: an established one ends when a process does, whatever the loss, for TCP repeats;
/// the other side then asks for a new one, and is refused where nobody listens.
extension SimulatedNetwork {
    /// Holds lifelines to these hosts alone. They are there at once.
    mutating func setLifelines(_ addresses: [SocketAddress], on id: HostID) {
        machines[id.index].lifelines = addresses.compactMap { host(at: $0) }
    }

    /// The process of `id` is gone, but its kernel is there to say so.
    mutating func closeLifelines(to id: HostID) {
        for other in hosts where machines[other.index].lifelines.contains(id) {
            guard sendTCPEvent(.lifelineClosed, to: other, from: id) else { continue }
            counters.lifelinesEnded += 1
        }
    }

    mutating func breakLifelines(from id: HostID) {
        for other in machines[id.index].lifelines {
            addTrace("the lifeline from \(id) to \(other) breaks")
            sendTCPEvent(.lifelineClosed, to: id, from: other)
        }
    }

    mutating func breakLifelines(to id: HostID) {
        for other in hosts where machines[other.index].lifelines.contains(id) {
            addTrace("the lifeline from \(other) to \(id) breaks")
            guard sendTCPEvent(.lifelineClosed, to: other, from: id) else { continue }
            counters.lifelinesBroken += 1
        }
    }

    /// The other end of a lifeline has ended: a new one is asked for.
    mutating func handleLifelineClosed(_ frame: Frame) {
        let address = address(of: frame.from)
        withHost(frame.to) { host, now in host.lifelineBroke(address, at: now) }
        if machines[frame.from.index].state == .dead {
            sendTCPEvent(.connectionRefused, to: frame.to, from: frame.from)
        }
    }

    /// A kernel acknowledges whatever its process does, as long as that is there. What is lost on the way is repeated, but
    /// too late to matter.
    mutating func probeLiveness(_ address: SocketAddress, of id: HostID) {
        guard let target = host(at: address), machines[id.index].lifelines.contains(target),
            machines[target.index].state == .running || machines[target.index].state == .hung,
            !drawChance(topology[id, target].loss), !drawChance(topology[target, id].loss)
        else { return }
        if sendTCPEvent(.livenessReply, to: id, from: target) { counters.livenessReplies += 1 }
    }

    /// Kernels accept knocks, whatever their processes do, which answer only while they run; where nobody is, the own kernel
    /// gives up after three seconds.
    mutating func probeTCP(at address: SocketAddress, of id: HostID) {
        var (result, time) = (TCPProbeResult.unreachable, Duration.seconds(3))
        if let target = host(at: address), machines[target.index].state != .off, topology.isOpen(id, target),
            topology.isOpen(target, id)
        {
            switch machines[target.index].state {
            case .running: (result, time) = (.answered, .milliseconds(2))
            case .dead: (result, time) = (.refused, .milliseconds(2))
            case .hung, .off: (result, time) = (.accepted, .seconds(2))
            }
        }
        counters.tcpProbes += 1
        queue.schedule(
            Frame(content: .tcpProbeCompleted(address, result), from: id, to: id), at: now.advanced(by: time))
    }

    @discardableResult
    private mutating func sendTCPEvent(_ content: Frame.Content, to id: HostID, from sender: HostID) -> Bool {
        guard topology.isOpen(sender, id), topology.isOpen(id, sender) else { return false }
        let conditions = topology[sender, id]
        queue.schedule(
            Frame(content: content, from: sender, to: id), at: now.advanced(by: conditions.delay + conditions.jitter))
        links[topology.linkIndex(sender, id)].inFlight += 1
        return true
    }
}
