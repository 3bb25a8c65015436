public import Wire

/// Tests of whether a port can be bound. They open the same sockets as the server, and close them again.
extension HTTPServer {
    /// Throws the error that ``run()`` would throw now.
    public static func checkBinding(_ configuration: Configuration) throws(BindError) {
        for socket in try ListeningSocket.open(configuration.addresses, port: configuration.port) { socket.close() }
    }

    /// Throws why this process couldn't listen on `port` at `addresses`. Its own servers are no obstacle.
    ///
    /// A wildcard can't be bound while this process has the port on some address. It is then tested on each of
    /// `localAddresses` that the process doesn't listen on.
    public static func checkRebinding(
        port: UInt16, addresses: [IPAddress], localAddresses: [IPAddress]
    ) throws(BindError) {
        let own = Listener.openSockets(on: port)
        for socket in try ListeningSocket.open(addresses, port: own.isEmpty ? port : 0) { socket.close() }
        guard !own.isEmpty else { return }
        let listed = addresses.isEmpty ? [.v4(0), .v6(0, 0)] : ListeningSocket.includingLoopback(addresses)
        let expanded = listed.flatMap { ip in ip.isWildcard ? localAddresses.filter { $0.isIPv4 == ip.isIPv4 } : [ip] }
        for ip in expanded where !own.contains(where: { $0.covers(ip) }) {
            do throws(BindError) { try ListeningSocket.open(ip, port: port).close() } catch {
                // Other errors don't affect a wildcard. A link-local address, for example, can't be bound on its own.
                if case .portInUse = error { throw error }
            }
        }
    }
}
