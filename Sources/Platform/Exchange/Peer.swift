public import Wire

/// Another node and the address of its ``Exchange``, the TLS service between nodes.
public struct Peer: Hashable, Sendable {
    /// The peer's node ID.
    public let node: NodeID
    /// The peer's IP address and the TCP port of its exchange.
    public let address: SocketAddress

    /// Creates a peer.
    public init(node: NodeID, address: SocketAddress) {
        self.node = node
        self.address = address
    }
}

/// How much of a release is still to come.
public struct FetchProgress: Hashable, Sendable {
    /// The number of object bytes still to fetch.
    public var missingBytes: UInt64
    /// The number of files still to fetch, counting identical contents once.
    public var missingFiles: Int

    /// Creates a progress value.
    public init(missingBytes: UInt64, missingFiles: Int) {
        self.missingBytes = missingBytes
        self.missingFiles = missingFiles
    }
}
