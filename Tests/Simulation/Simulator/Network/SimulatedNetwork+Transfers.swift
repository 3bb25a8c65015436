import Wire

/// Connections over which hosts fetch what others have on their disks. TCP repeats what is lost; what breaks them is the end of a
/// process, or of the way.
extension SimulatedNetwork {
    /// Begins at the first of these hosts that is there.
    mutating func fetch(_ name: String, from addresses: [SocketAddress], on id: HostID) {
        let source = addresses.compactMap { host(at: $0) }.first { canTransfer(from: $0, to: id) }
        // Most releases are small changes; some take a second.
        let maxMilliseconds = Int.random(in: 0..<4, using: &random) == 0 ? 1500 : 60
        let time = Duration.milliseconds(Int.random(in: 2...maxMilliseconds, using: &random))
        // A connection to nobody fails at this host itself.
        let frame = Frame(content: .fetchCompleted(name), from: source ?? id, to: id)
        queue.schedule(frame, at: now.advanced(by: time))
    }

    /// The time that a transfer takes is over.
    mutating func completeFetch(_ name: String, from source: HostID, on id: HostID) {
        let content = source != id && canTransfer(from: source, to: id) ? machines[source.index].disk[name] : nil
        if let content {
            machines[id.index].disk[name] = content
            counters.transfers += 1
        } else {
            counters.transfersBroken += 1
        }
        withHost(id) { host, now in host.fetchCompleted(name, content != nil, at: now) }
    }

    private func canTransfer(from source: HostID, to id: HostID) -> Bool {
        machines[source.index].state == .running && topology.isOpen(source, id) && topology.isOpen(id, source)
    }
}
