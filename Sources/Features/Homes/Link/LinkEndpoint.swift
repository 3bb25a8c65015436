internal import HomeRecords
internal import NIOCore
internal import NIOPosix

/// Where a home accepts links from other homes, and the limits of a connection.
public enum LinkEndpoint {
    /// The path of the WebSocket on the web server's ports.
    public static let path = "/.bramble/link"

    /// The thread of all links. It starts with the first one.
    static let eventLoops = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    /// The maximum size of a WebSocket frame from the peer. Proxies may merge or split frames.
    static let maxWebSocketFrameSize = 256 << 10
    /// How long a connection may take from TCP to the end of the inner TLS handshake.
    static let handshakeTimeout = TimeAmount.seconds(10)
}

/// The first bytes that the accepting home sends, before the inner TLS: a version and its ID.
///
/// They aren't authenticated. They only tell the dialer whether it has reached the home that it wants, or itself.
enum Greeting {
    static let size = 9
    private static let version: UInt8 = 1

    static func encode(_ home: HomeID) -> ByteBuffer {
        var buffer = ByteBuffer(integer: version)
        buffer.writeInteger(home.value)
        return buffer
    }

    /// Returns the ID. The version is for later dialers: every version accepts the first one's handshake.
    static func decode(_ buffer: ByteBuffer) -> HomeID? {
        guard buffer.readableBytes == size else { return nil }
        return buffer.getInteger(at: buffer.readerIndex + 1, as: UInt64.self).map { HomeID($0) }
    }
}
