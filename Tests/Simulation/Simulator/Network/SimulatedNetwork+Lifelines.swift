import NodeCore
import Wire

/// Lifelines are idle TCP connections that detect a process's death. TCP retransmits, so packet loss doesn't hide the
/// close. The peer then reconnects, and is refused if no process listens.
extension SimulatedNetwork {
    /// Replaces the host's lifelines. They connect instantly.
    mutating func setLifelines(_ addresses: [SocketAddress], on id: HostID) {
        machines[id.index].lifelines = addresses.compactMap { host(at: $0) }
    }

    /// Notifies the peers that the process of `id` has exited, as its kernel would.
    mutating func closeLifelines(to id: HostID) {
        for other in hosts where machines[other.index].lifelines.contains(id) {
            guard sendTCPEvent(.lifelineClosed, to: other, from: id) else { continue }
            counters.lifelinesEnded += 1
        }
    }

    /// Breaks the lifelines that this host has opened.
    mutating func breakLifelines(from id: HostID) {
        for other in machines[id.index].lifelines {
            addTrace("the lifeline from \(id) to \(other) breaks")
            sendTCPEvent(.lifelineClosed, to: id, from: other)
        }
    }

    /// Breaks the lifelines that peers have opened to this host, although its process lives.
    mutating func breakLifelines(to id: HostID) {
        for other in hosts where machines[other.index].lifelines.contains(id) {
            addTrace("the lifeline from \(other) to \(id) breaks")
            guard sendTCPEvent(.lifelineClosed, to: other, from: id) else { continue }
            counters.lifelinesBroken += 1
        }
    }

    /// Tells the process that its lifeline closed, and simulates the reconnect.
    mutating func handleLifelineClosed(_ frame: Frame) {
        let address = address(of: frame.from)
        withHost(frame.to) { host, now in host.lifelineBroke(address, at: now) }
        if machines[frame.from.index].state == .dead {
            sendTCPEvent(.connectionRefused, to: frame.to, from: frame.from)
        }
    }

    /// The target's kernel acknowledges as long as the process exists, even if it hangs. A lost probe gets no reply,
    /// because the retransmission would come too late.
    mutating func probeLiveness(_ address: SocketAddress, of id: HostID) {
        guard let target = host(at: address), machines[id.index].lifelines.contains(target),
            machines[target.index].state == .running || machines[target.index].state == .hung,
            !drawChance(topology[id, target].loss), !drawChance(topology[target, id].loss)
        else { return }
        if sendTCPEvent(.livenessReply, to: id, from: target) { counters.livenessReplies += 1 }
    }

    /// A running process answers, a hung one's kernel only accepts, and a dead one's kernel refuses. A probe of an
    /// unreachable host times out after three seconds.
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

    /// Schedules a TCP event, which isn't subject to loss. Returns false if the link is cut in either direction.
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
