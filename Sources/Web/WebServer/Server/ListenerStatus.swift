public import Wire

/// Where the server listens, and why it doesn't listen on a configured port.
public struct ListenerStatus: Equatable, Sendable {
    /// The state of HTTP or of HTTPS.
    public struct Port: Equatable, Sendable {
        /// The bound addresses; empty if there is no listener. With an `error`, they have the previous port.
        public var addresses: [SocketAddress] = []
        /// Why the configured port can't be bound.
        public var error: BindError?

        /// The bound port; nil if there is no listener.
        public var number: UInt16? { addresses.first?.port }
    }

    /// The HTTP listener.
    public var http = Port()
    /// The HTTPS listener.
    public var https = Port()
    /// Whether HTTP is about to leave its port. The status with the new port follows immediately.
    public var isChangingHTTPPort = false

    /// Creates the status of a server without listeners.
    public init() {}
}
