import Balancing
import NIOCore
import NIOEmbedded
import NIOHTTP1
import Wire

@testable import HTTPCore
@testable import ReverseProxy
@testable import WebServer

/// Differential tests of the proxy's parsers against llhttp, which Node.js uses. They must agree on where each message
/// ends.
extension FuzzTarget {
    /// A client's request. In the forwarded bytes, llhttp must find one request with the same body, complete only if
    /// the original was.
    static let requestFraming = FuzzTarget("request-framing", maxLength: 800) {
        [
            "GET /a HTTP/1.1\r\nHost: a\r\n\r\n",
            "POST /a HTTP/1.1\r\nHost: a\r\nConnection: content-length\r\nContent-Length: 18\r\n\r\nGET / HTTP/1.1\r\n\r\n",
            "PUT /a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n3;x=y\r\nabc\r\n0\r\nX: y\r\n\r\n",
        ].map { Array(($0 + "GET /next HTTP/1.1\r\nHost: a\r\n\r\n").utf8) }
    } check: { bytes throws(Violation) in
        var parser = RequestParser(RequestLimits())
        guard case .request(let head) = parser.parse(bytes.span), head.targetForm == .path else { return }
        let ours = Message(head.body, Array(bytes[head.length...]))
        let decoder = ByteToMessageHandler(HTTPRequestDecoder())
        let theirs = Message.decodeAll(
            HTTPRequestHead.self, in: forwardedBytes(head, in: bytes, ours), EmbeddedChannel(handler: decoder))
        // llhttp may reject an unusual method or path, but never these.
        let isPlain = ["GET /a ", "POST /a ", "PUT /a "].contains { bytes.starts(with: $0.utf8) }
        try require(theirs == [ours] || theirs.isEmpty && !isPlain, "we read \(ours), and the app reads \(theirs)")
    }

    /// An upstream's response. If both parsers find a complete one, the bodies must match: leftover bytes would reach
    /// the next client.
    static let answerFraming = FuzzTarget("answer-framing", maxLength: 800) {
        [
            "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello", "HTTP/1.1 304 Same\r\nContent-Length: 5\r\n\r\n",
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3;x=y\r\nabc\r\n0\r\nX: y\r\n\r\n",
        ].map { Array(($0 + "HTTP/1.1").utf8) }
    } check: { bytes throws(Violation) in
        var parser = UpstreamResponseParser()
        guard case .head(let head, let length) = parser.parse(bytes.span, isHeadRequest: false), head.status >= 200
        else {
            return
        }
        let ours = Message(head.body, Array(bytes[length...]))
        let channel = EmbeddedChannel(handler: ByteToMessageHandler(HTTPResponseDecoder()))
        _ = try? channel.writeOutbound(HTTPClientRequestPart.head(.init(version: .http1_1, method: .GET, uri: "/")))
        guard let theirs = Message.decodeAll(HTTPResponseHead.self, in: ByteBuffer(bytes: bytes), channel).first,
            theirs.isComplete, ours.isComplete
        else { return }
        try require(theirs == ours, "we read \(ours), and llhttp reads \(theirs)")
    }

    /// The bytes that the proxy writes to the upstream for this request.
    private static func forwardedBytes(_ head: RequestHead, in bytes: [UInt8], _ message: Message) -> ByteBuffer {
        let balancer = LoadBalancer(localNode: NodeID(high: 1, low: 0), policy: .nearest)
        let app = ProxiedApp(AppRoute(name: "a", path: "/", port: 1), balancer, [], backups: [], SharedAppState())
        let request = UpstreamRequest(
            head, in: bytes.span, of: ClientInfo(address: nil), forwardedHeaders: ByteBuffer(),
            for: ProxyTarget(app: app))
        let connection = UpstreamConnection(to: Upstream(node: nil, address: .local(port: 1)))
        let channel = EmbeddedChannel(handler: connection)
        defer { _ = try? channel.finish() }
        connection.startRequest(request, for: NoOpDelegate())
        connection.sendBody(ByteBuffer(bytes: message.body))
        if message.isComplete { connection.endRequest() } else { connection.flush() }
        var written = ByteBuffer()
        while let part = try? channel.readOutbound(as: ByteBuffer.self) { written.writeImmutableBuffer(part) }
        return written
    }
}

/// The body of a request or response, and whether its end was found.
private struct Message: Equatable {
    var body: [UInt8] = []
    var isComplete = false

    init() {}

    /// Decodes the bytes after a head with Bramble's own decoder.
    init(_ framing: BodyFraming, _ bytes: [UInt8]) {
        var (reader, rest) = (BodyDecoder(framing), bytes)
        var step = reader.decode(rest.span)
        while case .content(let range) = step {
            body += rest[range]
            rest.removeFirst(range.upperBound)
            step = reader.decode(rest.span)
        }
        if case .ended = step { isComplete = true }
    }

    /// The messages that the channel's decoder finds in `bytes`.
    static func decodeAll<Head: Equatable>(_: Head.Type, in bytes: ByteBuffer, _ channel: EmbeddedChannel) -> [Message]
    {
        defer { _ = try? channel.finish() }
        _ = try? channel.writeInbound(bytes)
        var messages: [Message] = []
        while let part = try? channel.readInbound(as: HTTPPart<Head, ByteBuffer>.self) {
            switch part {
            case .head: messages.append(Message())
            case .body(let content): messages[messages.count - 1].body += content.readableBytesView
            case .end: messages[messages.count - 1].isComplete = true
            }
        }
        return messages
    }
}

/// Ignores the response.
private final class NoOpDelegate: UpstreamConnectionDelegate {
    let isDownstreamWritable = true
    let isRetryable = false

    func didReceiveHead(_ head: UpstreamResponseHead) {}
    func didReceiveBody(_ content: ByteBuffer) {}
    func didCompleteRead() {}
    func didFinishResponse() {}
    func didFail(_ problem: UpstreamProblem, wasReused: Bool) {}
    func upstreamDidBecomeWritable() {}
}
