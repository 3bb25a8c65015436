internal import HTTPCore
internal import NIOCore
internal import Synchronization
internal import Wire

/// The loopback listeners for tunnels' connectors. Only one task at a time may change them.
final class ConnectorListeners: Sendable {
    private let makeContext: @Sendable ([IPAddress], ConnectorTrust) -> Listener.Context
    private let listeners = Mutex<[UInt16: (listener: Listener, trust: ConnectorTrust)]>([:])

    /// `makeContext` returns the context for a listener at these addresses, whose connections have this trust.
    init(makeContext: @escaping @Sendable ([IPAddress], ConnectorTrust) -> Listener.Context) {
        self.makeContext = makeContext
    }

    /// The ports that are bound.
    var boundPorts: Set<UInt16> { listeners.withLock { Set($0.keys) } }

    /// Listens on exactly these ports. Connections that are open keep their trust.
    /// - Returns: Whether all ports are bound.
    @discardableResult
    func bind(_ ports: [UInt16: ConnectorTrust]) async -> Bool {
        for (port, open) in listeners.withLock({ $0 }) where ports[port] != open.trust {
            await open.listener.close()
            listeners.withLock { $0[port] = nil }
        }
        for (port, trust) in ports where !boundPorts.contains(port) {
            guard let listener = await open(port, trust) else { continue }
            listeners.withLock { $0[port] = (listener, trust) }
        }
        return boundPorts.count == ports.count
    }

    /// Binds both addresses of `localhost`, or only the IPv4 one if the system has no IPv6.
    private func open(_ port: UInt16, _ trust: ConnectorTrust) async -> Listener? {
        let ipv4 = IPAddress.v4(0x7F00_0001)
        do throws(BindError) {
            return try await Listener.open(port: port, usesTLS: false, makeContext([ipv4, .v6(0, 1)], trust))
        } catch {
            // Another program at ::1 would get the visitors.
            if case .portInUse = error { return nil }
            return try? await Listener.open(port: port, usesTLS: false, makeContext([ipv4], trust))
        }
    }
}
