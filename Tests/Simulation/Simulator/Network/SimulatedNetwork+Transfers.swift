import Wire

/// File transfers between hosts over TCP. Packet loss doesn't affect them; they fail if the source stops running or the
/// link is cut.
extension SimulatedNetwork {
    /// Starts a transfer from the first reachable host.
    mutating func fetch(_ name: String, from addresses: [SocketAddress], on id: HostID) {
        let source = addresses.compactMap { host(at: $0) }.first { canTransfer(from: $0, to: id) }
        // Most releases are small changes; some take a second.
        let maxMilliseconds = Int.random(in: 0..<4, using: &random) == 0 ? 1500 : 60
        let time = Duration.milliseconds(Int.random(in: 2...maxMilliseconds, using: &random))
        // Without a source, the host itself reports the failure.
        let frame = Frame(content: .fetchCompleted(name), from: source ?? id, to: id)
        queue.schedule(frame, at: now.advanced(by: time))
    }

    /// Copies the file if the source is still reachable, and reports the result to the process.
    mutating func completeFetch(_ name: String, from source: HostID, on id: HostID) {
        let content = source != id && canTransfer(from: source, to: id) ? machines[source.index].disk[name] : nil
        if let content { machines[id.index].disk[name] = content }
        withHost(id) { host, now in host.fetchCompleted(name, content != nil, at: now) }
    }

    private func canTransfer(from source: HostID, to id: HostID) -> Bool {
        machines[source.index].state == .running && topology.isOpen(source, id) && topology.isOpen(id, source)
    }
}
